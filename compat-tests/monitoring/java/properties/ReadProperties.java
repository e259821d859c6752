package org.apache.hadoop.metrics2.impl;

import java.io.BufferedReader;
import java.io.FileInputStream;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Properties;
import org.apache.log4j.helpers.LogLog;
import org.apache.log4j.helpers.OptionConverter;

/** Answers "log4j FILE" and "metrics FILE" with a word for each key: the key and its values in Base64, each followed by a comma. */
public class ReadProperties {
  public static void main(String[] args) throws Exception {
    LogLog.setQuietMode(true);
    BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line; (line = in.readLine()) != null; ) {
      String[] words = line.split(" ", 2);
      try {
        System.out.println("ok" + (words[0].equals("log4j") ? log4j(words[1]) : metrics(words[1])));
      } catch (RuntimeException | StackOverflowError e) {
        System.out.println("ok refused");
      }
    }
  }

  private static String log4j(String file) throws Exception {
    Properties properties = new Properties();
    try (InputStream in = new FileInputStream(file)) {
      properties.load(in);
    }
    StringBuilder answer = new StringBuilder();
    for (String key : properties.stringPropertyNames()) {
      answer.append(word(key, Collections.singletonList(OptionConverter.findAndSubst(key, properties))));
    }
    return answer.toString();
  }

  private static String metrics(String file) {
    MetricsConfig config = MetricsConfig.create("journalnode", file);
    StringBuilder answer = new StringBuilder();
    for (Iterator<?> keys = config.getParent().getKeys(); keys.hasNext(); ) {
      String key = (String) keys.next();
      Object value = config.getParent().getProperty(key);
      answer.append(word(key, value instanceof List ? (List<?>) value : Collections.singletonList(value)));
    }
    return answer.toString();
  }

  private static String word(String key, List<?> values) {
    StringBuilder word = new StringBuilder(" " + encode(key));
    for (Object value : values) {
      word.append(encode(value.toString()));
    }
    return word.toString();
  }

  private static String encode(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8)) + ",";
  }
}

<!DOCTYPE configuration [<!ENTITY where "here"> <!ENTITY who "it's &#34;&where;&#34; &amp; there">]>
<configuration><property name="t.&where;" value='&who;'/></configuration>

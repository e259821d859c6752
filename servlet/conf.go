package servlet

import (
	"encoding/json"
	"net/http"
	"strconv"
	"strings"

	"gojn/internal/base/compat"
	"gojn/internal/config/hadoopconf"
)

// serveConf serves /conf, like Java's ConfServlet. Hadoop 3.x selects the format by the Accept header and returns a
// single property for ?name=. Hadoop 2.7 selects the format by ?format= and always returns all properties.
func (h *handler) serveConf(w http.ResponseWriter, r *http.Request) {
	if h.conf.Conf == nil {
		h.sendError(w, r, http.StatusNotFound, "")
		return
	}
	p, err := parseParams(r.URL.RawQuery)
	if err != nil {
		h.sendError(w, r, http.StatusBadRequest, err.Error())
		return
	}
	asJSON := strings.Contains(r.Header.Get("Accept"), "json")
	name := p["name"]
	hadoop2 := compat.Hadoop2Servlets.In(h.conf.Release)
	if hadoop2 {
		format, given := p["format"]
		if given && format != "json" && format != "xml" {
			h.sendError(w, r, http.StatusBadRequest, "Bad format: "+format)
			return
		}
		asJSON = format == "json"
		name = ""
	}
	props := h.conf.Conf()
	if name != "" {
		props = selectProperty(props, name)
		if props == nil {
			h.sendText(w, http.StatusNotFound, "text/xml; charset=utf-8", nil)
			return
		}
	}
	if asJSON {
		h.sendText(w, http.StatusOK, "application/json; charset=utf-8", confJSON(props, name != ""))
		return
	}
	h.sendText(w, http.StatusOK, "text/xml; charset=utf-8", confXML(props, !hadoop2))
}

// selectProperty returns a slice containing just the named property, or nil if that property is missing or empty.
func selectProperty(props []Property, name string) []Property {
	for i := range props {
		if props[i].Name == name && (props[i].Redacted || props[i].Value != "") {
			return props[i : i+1]
		}
	}
	return nil
}

// confXML formats props like Java's Configuration.writeXml.
func confXML(props []Property, withFinal bool) []byte {
	var b strings.Builder
	b.WriteString("<?xml version=\"1.0\" encoding=\"UTF-8\" standalone=\"no\"?><configuration>\n")
	for _, p := range props {
		value := p.Raw
		if p.Redacted {
			value = "******"
		}
		b.WriteString("<property><name>" + escapeXML(p.Name) + "</name><value>" + escapeXML(value) + "</value>")
		if withFinal {
			b.WriteString("<final>" + strconv.FormatBool(p.Final) + "</final>")
		}
		b.WriteString("<source>" + escapeXML(resourceName(p)) + "</source></property>\n")
	}
	b.WriteString("</configuration>\n")
	return []byte(b.String())
}

// escapeXML escapes s as Java's Transformer does, and drops characters that are invalid in XML 1.0.
func escapeXML(s string) string {
	var b strings.Builder
	for _, r := range s {
		switch {
		case r == '&':
			b.WriteString("&amp;")
		case r == '<':
			b.WriteString("&lt;")
		case r == '>':
			b.WriteString("&gt;")
		case r == '\r':
			b.WriteString("&#13;")
		case r < 0x20 && r != '\n' && r != '\t', r == 0xFFFE, r == 0xFFFF:
			// Drop the invalid character.
		default:
			b.WriteRune(r)
		}
	}
	return b.String()
}

type propertyJSON struct {
	Key      string `json:"key"`
	Value    string `json:"value"`
	IsFinal  bool   `json:"isFinal"`
	Resource string `json:"resource"`
}

// confJSON formats props like Java's Configuration.dumpConfiguration.
func confJSON(props []Property, single bool) []byte {
	list := make([]propertyJSON, 0, len(props))
	for _, p := range props {
		value := p.Value
		if p.Redacted {
			value = hadoopconf.RedactedText
		}
		list = append(list, propertyJSON{p.Name, value, p.Final, resourceName(p)})
	}
	var b strings.Builder
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	var err error
	if single {
		err = enc.Encode(map[string]propertyJSON{"property": list[0]})
	} else {
		err = enc.Encode(map[string][]propertyJSON{"properties": list})
	}
	if err != nil { // cannot happen for strings and bools
		return nil
	}
	return []byte(strings.TrimSuffix(b.String(), "\n"))
}

func resourceName(p Property) string {
	if p.Resource == "" {
		return "Unknown"
	}
	return p.Resource
}

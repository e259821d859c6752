package servlet

import (
	"fmt"
	"net/url"
	"strconv"
	"strings"

	"gojn/internal/base/javaerr"
	"gojn/storage"
)

// params holds the parameters of a URL query. As with Java's getParameter, the first value of a repeated name wins, a
// name without "=" has an empty value, and "&" is the only separator.
type params map[string]string

func parseParams(rawQuery string) (params, error) {
	p := params{}
	for pair := range strings.SplitSeq(rawQuery, "&") {
		if pair == "" {
			continue
		}
		name, value, _ := strings.Cut(pair, "=")
		name, err := url.QueryUnescape(name)
		if err != nil {
			return nil, fmt.Errorf("unable to parse the query: %w", err)
		}
		value, err = url.QueryUnescape(value)
		if err != nil {
			return nil, fmt.Errorf("unable to parse the query: %w", err)
		}
		if _, seen := p[name]; !seen {
			p[name] = value
		}
	}
	return p, nil
}

// The Java JournalNode throws these exceptions for malformed parameters.
const (
	numberFormat     javaerr.Class = "java.lang.NumberFormatException"
	indexOutOfBounds javaerr.Class = "java.lang.ArrayIndexOutOfBoundsException"
)

// namespaceIdentity holds the fields of a storageInfo parameter that must match the local journal.
type namespaceIdentity struct {
	namespaceID int32
	clusterID   string
}

// parseStorageInfo extracts the two IDs from <layoutVersion>:<namespaceID>:<cTime>:<clusterID>, like Java's
// StorageInfo.getNsIdFromColonSeparatedString and getClusterIdFromColonSeparatedString. Unlike Java, it does not
// truncate a cluster ID that contains a colon.
func parseStorageInfo(s string) (namespaceIdentity, error) {
	// Java's String.split drops empty fields at the end.
	fields := strings.SplitN(strings.TrimRight(s, ":"), ":", 4)
	if len(fields) < 2 {
		return namespaceIdentity{}, outOfBounds(1, len(fields))
	}
	ns, err := strconv.ParseInt(fields[1], 10, 32)
	if err != nil {
		return namespaceIdentity{}, notANumber(fields[1], err)
	}
	if len(fields) < 4 {
		return namespaceIdentity{}, outOfBounds(3, len(fields))
	}
	return namespaceIdentity{namespaceID: int32(ns), clusterID: strings.SplitN(s, ":", 4)[3]}, nil
}

// hasEarlierCTime reports whether the cTime in a storageInfo parameter is earlier than the cTime argument. It returns
// false if the parameter's layout version is 0, which gojn's admin commands send when they do not know the cTime.
func hasEarlierCTime(storageInfo string, cTime int64) bool {
	var layout, namespace, theirs int64
	_, err := fmt.Sscanf(storageInfo, "%d:%d:%d:", &layout, &namespace, &theirs)
	return err == nil && layout != 0 && theirs < cTime
}

// parseSegmentTxID parses the segmentTxId parameter, like Java's ServletUtil.parseLongParam.
func parseSegmentTxID(p params) (storage.TxID, error) {
	s, ok := p["segmentTxId"]
	if !ok {
		return storage.InvalidTxID, javaerr.New(javaerr.IOException, "Invalid request has no segmentTxId parameter")
	}
	n, err := strconv.ParseInt(s, 10, 64)
	if err != nil {
		return storage.InvalidTxID, notANumber(s, err)
	}
	return storage.TxID(n), nil
}

// parseInProgressOk returns true unless the inProgressOk parameter is "false", ignoring case, as in Java's
// GetJournalEditServlet. Hadoop 2.7 neither sends nor recognizes the parameter.
func parseInProgressOk(p params) bool {
	return !strings.EqualFold(p["inProgressOk"], "false")
}

func notANumber(s string, cause error) error {
	return &javaerr.Error{Class: numberFormat, Message: fmt.Sprintf("For input string: %q", s), Cause: cause}
}

func outOfBounds(index, length int) error {
	return javaerr.New(indexOutOfBounds, "Index %d out of bounds for length %d", index, length)
}

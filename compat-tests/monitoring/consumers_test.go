package monitoring

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/nodeset"
)

// attributesRead maps bean names to the /jmx attributes that known dashboards, exporters, and checks read. Published
// exporters panic if an attribute is missing or not numeric.
var attributesRead = map[string]string{
	// These are read by Ambari, by chef-bach's jmxtrans, and by kimkkikki's hadoop_exporter.
	"Hadoop:service=JournalNode,name=Journal-ns1": `BatchesWritten BatchesWrittenWhileLagging BytesWritten TxnsWritten CurrentLagTxns
		LastWrittenTxId LastPromisedEpoch LastWriterEpoch LastJournalTimestamp Syncs60sNumOps Syncs300sNumOps Syncs3600sNumOps
		Syncs60s50thPercentileLatencyMicros Syncs60s75thPercentileLatencyMicros Syncs60s90thPercentileLatencyMicros
		Syncs60s95thPercentileLatencyMicros Syncs60s99thPercentileLatencyMicros Syncs300s50thPercentileLatencyMicros
		Syncs300s75thPercentileLatencyMicros Syncs300s90thPercentileLatencyMicros Syncs300s95thPercentileLatencyMicros
		Syncs300s99thPercentileLatencyMicros Syncs3600s50thPercentileLatencyMicros Syncs3600s75thPercentileLatencyMicros
		Syncs3600s90thPercentileLatencyMicros Syncs3600s95thPercentileLatencyMicros Syncs3600s99thPercentileLatencyMicros`,
	"Hadoop:service=JournalNode,name=JvmMetrics": `MemHeapCommittedM MemHeapUsedM MemNonHeapCommittedM MemNonHeapUsedM MemMaxM GcCount
		GcTimeMillis ThreadsNew ThreadsRunnable ThreadsBlocked ThreadsWaiting ThreadsTimedWaiting ThreadsTerminated LogFatal LogError
		LogWarn LogInfo`,
	"Hadoop:service=JournalNode,name=UgiMetrics": `LoginSuccessNumOps LoginSuccessAvgTime LoginFailureNumOps LoginFailureAvgTime
		GetGroupsNumOps GetGroupsAvgTime`,
	"Hadoop:service=JournalNode,name=RpcActivityForPort*": `RpcQueueTimeNumOps RpcQueueTimeAvgTime RpcProcessingTimeNumOps
		RpcProcessingTimeAvgTime RpcAuthenticationFailures RpcAuthenticationSuccesses RpcAuthorizationFailures RpcAuthorizationSuccesses
		NumOpenConnections CallQueueLength ReceivedBytes SentBytes RpcSlowCalls RpcClientBackoff`,
	"Hadoop:service=JournalNode,name=RpcDetailedActivityForPort*": `JournalNumOps JournalAvgTime NewEpochNumOps NewEpochAvgTime
		StartLogSegmentNumOps StartLogSegmentAvgTime FinalizeLogSegmentNumOps FinalizeLogSegmentAvgTime GetEditLogManifestNumOps
		GetEditLogManifestAvgTime GetJournalStateNumOps GetJournalStateAvgTime PrepareRecoveryNumOps PrepareRecoveryAvgTime
		JournalOutOfSyncExceptionNumOps JournalOutOfSyncExceptionAvgTime`,
	"Hadoop:service=JournalNode,name=MetricsSystem,sub=Stats": `NumActiveSources NumAllSources NumActiveSinks NumAllSinks DroppedPubAll
		SnapshotNumOps SnapshotAvgTime PublishNumOps PublishAvgTime`,
	// These are read by the exporters of meoww-bot, cauwulixuan, vqcuong, and zqyangchn.
	"java.lang:type=Memory": `HeapMemoryUsage.committed HeapMemoryUsage.init HeapMemoryUsage.max HeapMemoryUsage.used
		NonHeapMemoryUsage.max NonHeapMemoryUsage.used`,
	"java.lang:type=Runtime":   `StartTime Uptime`,
	"java.lang:type=Threading": `ThreadCount PeakThreadCount DaemonThreadCount TotalStartedThreadCount`,
	"java.lang:type=OperatingSystem": `OpenFileDescriptorCount MaxFileDescriptorCount CommittedVirtualMemorySize TotalSwapSpaceSize
		FreeSwapSpaceSize ProcessCpuTime FreePhysicalMemorySize TotalPhysicalMemorySize SystemCpuLoad ProcessCpuLoad SystemLoadAverage
		AvailableProcessors`,
}

// checkConsumers checks that gojn exposes every attribute in attributesRead as a number, and that the monitoring
// scripts get the same results from both nodes.
func checkConsumers(t *testing.T, ctx context.Context, ours, java *hadoop.JournalNode) {
	t.Helper()
	for bean, attributes := range attributesRead {
		ours, java := nodeset.BeansNamed(t, ctx, ours, bean), nodeset.BeansNamed(t, ctx, java, bean)
		if len(ours) != 1 || len(java) != 1 {
			t.Errorf("%s: ours has %d, Java %d", bean, len(ours), len(java))
			continue
		}
		for attribute := range strings.FieldsSeq(attributes) {
			if numericAttribute(ours[0], attribute) == nil {
				t.Errorf("%s has no number %s; Java's is %v", bean, attribute, numericAttribute(java[0], attribute))
			}
		}
	}
	collectors := "java.lang:type=GarbageCollector,name=ConcurrentMarkSweep"
	for _, b := range nodeset.BeansNamed(t, ctx, ours, collectors) {
		if b["name"] != collectors || numericAttribute(b, "CollectionCount") == nil || numericAttribute(b, "CollectionTime") == nil {
			t.Errorf("the collector that exporters look for: %v", b)
		}
	}
	for name, read := range monitoringScripts {
		if got, want := read(t, ctx, ours), read(t, ctx, java); got != want || got == "" {
			t.Errorf("%s reads %q, and of Java's node %q", name, got, want)
		}
	}
}

// numericAttribute returns the bean's attribute with the given name, which may have the form "attribute.field". It
// returns nil if the value is missing or not a number.
func numericAttribute(bean map[string]any, name string) any {
	name, field, isObject := strings.Cut(name, ".")
	value := bean[name]
	if isObject {
		object, _ := value.(map[string]any)
		value = object[field]
	}
	if _, ok := value.(float64); !ok {
		return nil
	}
	return value
}

// monitoringScripts imitates tools that parse /jmx in their own way. Each function returns what its tool would extract.
var monitoringScripts = map[string]func(t *testing.T, ctx context.Context, j *hadoop.JournalNode) string{
	// Before an upgrade, Ambari scans all beans and expects each modelerType to be a string.
	"Ambari's upgrade": func(t *testing.T, ctx context.Context, j *hadoop.JournalNode) string {
		found := ""
		for _, b := range nodeset.BeansNamed(t, ctx, j, "*:*") {
			if modeler, ok := b["modelerType"].(string); !ok {
				t.Errorf("%v has no modelerType", b["name"])
			} else if strings.HasPrefix(modeler, "Journal-") && found == "" {
				found = fmt.Sprint(numericAttribute(b, "LastWrittenTxId"))
			}
		}
		return found
	},
	// ryba searches the raw text, and so depends on Jackson's spacing.
	"ryba's check": func(t *testing.T, ctx context.Context, j *hadoop.JournalNode) string {
		body := nodeset.MustGetBody(t, ctx, j, "/jmx?qry=Hadoop:service=JournalNode,name=Journal-ns1")
		return regexp.MustCompile(`"CurrentLagTxns" : \d+`).FindString(body)
	},
	// The web UI parses the JSON that is embedded in an attribute.
	"the page of Java's node": func(t *testing.T, ctx context.Context, j *hadoop.JournalNode) string {
		var journals map[string]struct{ Formatted string }
		info := nodeset.BeansNamed(t, ctx, j, "Hadoop:service=JournalNode,name=JournalNodeInfo")
		check(t, json.Unmarshal([]byte(info[0]["JournalsStatus"].(string)), &journals))
		return fmt.Sprint(journals)
	},
}

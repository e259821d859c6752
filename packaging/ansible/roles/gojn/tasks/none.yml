---
# A host that has no part in a step includes this file. A condition in its place would print "skipping" for each such host.
[]

package journal

// AccessOf returns what an addition gets of j.
func AccessOf(j *Journal) Access { return Access{j} }

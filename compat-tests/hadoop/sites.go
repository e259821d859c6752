package hadoop

import "context"

// Admin runs one command of kadmin. Its words may have blanks.
func (k *KDC) Admin(ctx context.Context, words ...string) error {
	return k.run(ctx, "kadmin.local", append([]string{"-r", Realm}, words...)...)
}

// Process is the server, for a test that pauses it.
func (k *KDC) Process() *Process { return k.process }

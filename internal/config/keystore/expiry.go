package keystore

import "time"

// ExpiresSoon is how long before its end a certificate draws a warning, in the log and on the page. The alert comes later.
const ExpiresSoon = 30 * 24 * time.Hour

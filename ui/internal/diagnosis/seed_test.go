package diagnosis

import _ "dlock/lockcore/testdata/seedtest" // The properties draw the same cases on every run.

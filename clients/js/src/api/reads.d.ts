// The response of each GET. tools/docs writes them from the endpoints' rows.
import type * as A from './generated.js';

// <!-- generated -->

// <!-- end -->

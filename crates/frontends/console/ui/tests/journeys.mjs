// All journeys, in one browser.

import './journeys/access.mjs';
import './journeys/operating.mjs';
import './journeys/configuring.mjs';
import './journeys/editing.mjs';
import './journeys/lists.mjs';
import './journeys/failures.mjs';
import './journeys/saved.mjs';
import './journeys/truth.mjs';
import './journeys/screens.mjs';

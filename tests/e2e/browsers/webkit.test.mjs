// The page's main paths in Debian's WebKitGTK. It has Safari's engine, but plays with GStreamer.
import { testMainPaths } from './paths.mjs';
import { startWebKit } from './webkit.mjs';

testMainPaths(startWebKit, { keepsSpeed: true });

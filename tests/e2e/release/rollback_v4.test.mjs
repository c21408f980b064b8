// The rollback of one node and its backup to 0.4, after an upgrade that has skipped a release.
import { format4Program } from '../lib/released.mjs';
import { testRollbackTo } from './rollback.mjs';

testRollbackTo(format4Program(), '0.4');

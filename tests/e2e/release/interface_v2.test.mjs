// Everything that the release of format 2 offers to programs still exists.
import { after, before } from 'node:test';
import { ReleasedInterface } from '../lib/released.mjs';
import { startCluster, stopCluster, testInterface } from './interface.mjs';

before(() => startCluster());
after(stopCluster);

testInterface(new ReleasedInterface(2));

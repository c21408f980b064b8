// The backup that 0.3 has begun and 0.4 has continued is restored with the answers of the release.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { assertFacts, awaitSearch, ReleasedData } from '../lib/released_data.mjs';
import { ERROR, ONE_EPOCH } from '../transactions/client.mjs';
import { Shop } from './shop_v4.mjs';

const data = new ReleasedData(4);
let cluster;

after(async () => {
  await cluster?.stop();
  data.remove();
});

test('its records are restored, and its open transactions are aborted', async (t) => {
  cluster = await data.restore('backup', '--media-later');
  const shop = new Shop(cluster, data);
  await cluster.cli('restore', '--finish');
  await shop.awaitCommitted(['first', 'behind']);
  assert.equal(await shop.stableOffset('shop.copier', 'shop.codecs'), 10);
  const error = await shop.storedProducer('shop.open', ONE_EPOCH).tryEnd(true);
  assert.ok([ERROR.epoch, ERROR.state, ERROR.mapping, ERROR.fenced].includes(error), `${error}`);
  await awaitSearch(cluster);
  // The archive has this backup without its media files.
  const needsMedia = ({ http, status }) => status === 200 && /\.(m4s|mp4|jpg)\b/.test(http?.[1]);
  const facts = data.factsOf('backup').filter((fact) => !needsMedia(fact));
  await assertFacts(t, cluster, facts);
});

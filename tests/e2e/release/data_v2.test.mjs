// Data folders of format 2: every node still gives the answers of the release.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Chat } from '../lib/chat.mjs';
import { awaitSearch, lack, ReleasedData, testEverything } from '../lib/released_data.mjs';

const data = new ReleasedData(2);
let cluster;

before(async () => {
  cluster = await data.startBehindProxy();
  await awaitSearch(cluster);
});

after(async () => {
  await cluster?.stop();
  data.remove();
});

test('the comparison allows additions, and nothing else', () => {
  const expected = { items: [{ a: 1 }, { a: 2 }], next: null };
  assert.equal(
    lack({ items: [{ a: 1, b: 1 }, { a: 3 }, { a: 2 }], next: null, c: 1 }, expected),
    undefined,
  );
  assert.match(lack({ items: [{ a: 2 }, { a: 1 }], next: null }, expected), /items lacks/);
  assert.match(lack({ items: [{ a: 1 }, { a: '2' }], next: null }, expected), /items lacks/);
  assert.match(lack({ items: expected.items }, expected), /next is undefined/);
});

testEverything(data, () => cluster);

test('an operator erases the messages of an account that the release has deleted', async () => {
  const history = async () => {
    const chat = await Chat.open(cluster.nodes[0].ws, { room: 'mara', history: 100 });
    const { items } = await chat.sees('history');
    await chat.close();
    return JSON.stringify(items);
  };
  const erase = (name) => cluster.admin('DELETE', `/api/admin/users/${name}/messages`, {});
  assert.match(await history(), /Gil was here/);
  await assert.rejects(erase('mara'), /404/);
  await erase('gone_gil');
  assert.doesNotMatch(await history(), /Gil was here/);
  assert.match(await history(), /the old mill/);
});

// The cases of `weir ledger`, for commands.test.mjs. They follow those of `weir sub`.
import assert from 'node:assert/strict';

const lines = (text) => text.trim().split('\n');

export function addLedgerCases(command) {
  command('ledger verify', async (run) => {
    assert.equal(await run(), 'balanced: 3 entries\n');
  });

  command('ledger balances', async (run) => {
    const rows = lines(await run()).map((line) => line.split(/ +/).join(' '));
    const expected = ['channel:river -699 usd', 'platform -300 usd', 'provider:manual 999 usd'];
    assert.deepEqual(rows.sort(), expected);
  });

  command('ledger export', async (run) => {
    const [head, ...rows] = lines(await run()).map((line) => line.split(','));
    const amounts = rows.map((row) => Number(row[head.indexOf('amount_minor')]));
    assert.deepEqual([rows.length, amounts.reduce((a, b) => a + b)], [9, 0]);
    const { entries } = JSON.parse(await run('--json'));
    assert.equal(entries.flatMap((entry) => entry.postings).length, rows.length);
  });
}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './load.mjs';

const { csv } = await load('golive/csv.ts');

test('csv: spreadsheets show every cell as it is', () => {
  const cells = ['a', 'say "hi"', 'a,b;c', '=1+1', '+49', '-x', '-4.99', '@sum', '\tx', 7, -7];
  assert.equal(
    csv([cells, ['two']]),
    '\uFEFF"a","say ""hi""","a,b;c","\'=1+1","\'+49","\'-x","-4.99","\'@sum","\'\tx","7","-7"\r\n"two"\r\n',
  );
});

test('csv: no formula begins behind a blank or another separator', () => {
  const cells = [' =1', 'a;=1+1;', 'a;"@b', 'a\n+1', '＝1', 'a - b'];
  const quoted = `"' =1","a;'=1+1;","a;'""@b","a\n'+1","'＝1","a - b"`;
  assert.equal(csv([cells]), `\uFEFF${quoted}\r\n`);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './load.mjs';

const { isTvAgent } = await load('tv/mode.ts');
const { remoteKey } = await load('tv/keys.ts');
const { nextIn } = await load('tv/geometry.ts');

test('isTvAgent: TVs, sticks and consoles, but no phones or desktops', () => {
  const tvs = [
    'Mozilla/5.0 (SMART-TV; LINUX; Tizen 8.0) AppleWebKit/537.36 108.0.5359.1/8.0 TV Safari/537.36',
    'Mozilla/5.0 (Web0S; Linux/SmartTV) AppleWebKit/537.36 Chrome/108.0.5359.211 Safari/537.36',
    'Mozilla/5.0 (Linux; Android 12; BRAVIA 4K VH2) AppleWebKit/537.36 Chrome/120.0.0.0',
    'Mozilla/5.0 (Linux; Android 11; Android TV) AppleWebKit/537.36 Chrome/120.0.0.0',
    'Mozilla/5.0 (Linux; Android 9; AFTKA) AppleWebKit/537.36 Silk/120.4.1 like Chrome/120.0',
    'Mozilla/5.0 (Linux armv7l) AppleWebKit/537.36 HbbTV/1.6.1 (+DRM; Vestel; MB180)',
    'Mozilla/5.0 (Windows NT 10.0; Win64; x64; Xbox; Xbox Series X) Chrome/120.0.0.0 Edg/120.0',
    'Mozilla/5.0 (PlayStation; PlayStation 5/8.20) AppleWebKit/605.1.15 Version/15.4',
  ];
  const others = [
    'Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 Chrome/156.0.0.0 Safari/537.36',
    'Mozilla/5.0 (iPhone; CPU iPhone OS 18_0 like Mac OS X) Version/18.0 Mobile/15E148',
    'Mozilla/5.0 (Linux; Tizen 3.0; SAMSUNG SM-Z400Y) SamsungBrowser/2.0 Mobile Safari/537.3',
    'Mozilla/5.0 (Linux; Android 11; KFTRWI) AppleWebKit/537.36 Silk/120.4.1 like Chrome/120.0',
    'Mozilla/5.0 (Linux; Android 9; BTV-W09) AppleWebKit/537.36 Chrome/120.0.0.0 Safari/537.36',
  ];
  assert.deepEqual([...tvs, ...others].filter(isTvAgent), tvs);
});

test('remoteKey: Backspace means Back only outside text', () => {
  assert.equal(remoteKey({ key: 'Backspace', keyCode: 8 }, false), 'back');
  assert.equal(remoteKey({ key: 'Backspace', keyCode: 8 }, true), undefined);
  for (const key of ['Escape', 'BrowserBack', 'GoBack'])
    assert.equal(remoteKey({ key, keyCode: 0 }, true), 'back');
  for (const keyCode of [10009, 461])
    assert.equal(remoteKey({ key: 'Unidentified', keyCode }, true), 'back');
});

test('nextIn: the column is kept, and no row is skipped', () => {
  const at = (left, top) => ({ box: { left, top, right: left + 90, bottom: top + 90 } });
  const [from, beside, below, alone] = [at(100, 0), at(0, 100), at(100, 100), at(900, 200)];
  const all = [from, beside, below, alone, at(100, 300)];
  assert.equal(nextIn(from.box, all, 'Down'), below);
  assert.equal(nextIn(below.box, all, 'Down'), alone);
  assert.equal(nextIn(below.box, all, 'Left'), beside);
  assert.equal(nextIn(from.box, all, 'Up'), undefined);
});

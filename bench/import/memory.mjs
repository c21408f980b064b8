// The memory of a browser while it imports one large ZIP file.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { FULL_CHROMIUM, launch } from '../../tests/e2e/lib/browser.mjs';
import { until } from '../../tests/e2e/lib/cluster.mjs';
import { startFirefox } from '../../tests/e2e/lib/firefox.mjs';
import { print, stops, sum, withCluster } from '../lib/run.mjs';
import { writeArchive } from './archive.mjs';
import { LIMIT_MS, newClub, openImport, secondsOf } from './site.mjs';

const MIB = 2 ** 20;
const SAMPLE_MS = 250;
const IS_TAB = /--type=renderer|-contentproc.*\btab\b|^(Isolated Web|Web Content)/;

let archive;

/** Both browsers get the same file. */
async function archiveOf(gib) {
  if (archive) return archive;
  const dir = fs.mkdtempSync(join(process.env.WEIR_E2E_DIR ?? tmpdir(), 'weir-archive-'));
  process.on('exit', () => fs.rmSync(dir, { recursive: true }));
  archive = join(dir, 'takeout-20260101T000000Z-1-001.zip');
  await writeArchive(archive, gib);
  return archive;
}

/** A process can end at any time. */
function readOf(pid, name) {
  try {
    return fs.readFileSync(`/proc/${pid}/${name}`, 'utf8');
  } catch {
    return '';
  }
}

function descendantsOf(root) {
  const pids = fs.readdirSync('/proc').filter((name) => /^\d+$/.test(name));
  const parents = pids.map((pid) => [pid, /PPid:\s*(\d+)/.exec(readOf(pid, 'status'))?.[1]]);
  const found = new Set([String(root)]);
  for (const parent of found) {
    for (const [pid, itsParent] of parents) if (itsParent === parent) found.add(pid);
  }
  return [...found].slice(1);
}

/** In MiB. `others` are the processes that are not the browser's. */
function memoryOf(others) {
  const pids = descendantsOf(process.pid).filter((pid) => !others.includes(pid));
  const mibOf = (pid, key) =>
    (new RegExp(`^${key}:\\s*(\\d+)`, 'm').exec(readOf(pid, 'smaps_rollup'))?.[1] ?? 0) / 1024;
  const isTab = (pid) => IS_TAB.test(readOf(pid, 'comm').trim() + readOf(pid, 'cmdline'));
  return {
    tab: Math.max(0, ...pids.filter(isTab).map((pid) => mibOf(pid, 'Rss'))),
    browser: sum(pids, (pid) => mibOf(pid, 'Pss')),
  };
}

async function importIn(page, zip) {
  const textOf = (selector) =>
    page.evaluate((wanted) => document.querySelector(wanted)?.textContent, selector);
  const input = await page.waitForSelector('[data-step=choose] input');
  await (input.uploadFile ? input.uploadFile(zip) : input.setInputFiles(zip));
  await (await page.waitForSelector('[data-step=review] button.main')).click();
  return until('the result', () => textOf('[data-step=result] [role=status]'), LIMIT_MS, 1000);
}

export async function measureMemory(name, gib) {
  const zip = await archiveOf(gib);
  const measure = async (cluster) => {
    const [node] = cluster.nodes;
    const { owner } = await newClub(cluster);
    const browser = await (name === 'firefox' ? startFirefox() : launch(FULL_CHROMIUM));
    stops.push(() => browser.close());
    const page = await browser.newPage();
    await openImport(page, node, owner);
    await page.waitForSelector('[data-step=choose]');
    const sample = () => memoryOf([String(node.process.pid), ...descendantsOf(node.process.pid)]);
    const samples = [sample()];
    const timer = setInterval(() => samples.push(sample()), SAMPLE_MS);
    stops.push(() => clearInterval(timer));
    const seconds = await secondsOf(async () => {
      assert.equal(await importIn(page, zip), `Imported: ${gib}`);
    });
    const peakOf = (key) => samples.reduce((most, one) => Math.max(most, one[key]), 0);
    assert.ok(peakOf('tab') > 0, 'no process of a tab was found');
    print(`${name}.archive`, fs.statSync(zip).size / MIB / 1024, 'GiB', 1);
    print(`${name}.import`, seconds, 's');
    print(`${name}.tab_before`, samples[0].tab, 'MiB');
    print(`${name}.tab_peak`, peakOf('tab'), 'MiB');
    print(`${name}.browser_growth`, peakOf('browser') - samples[0].browser, 'MiB');
  };
  return withCluster('media.ladder = none', measure, 1);
}

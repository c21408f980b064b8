// Manual pages as groff formats them, and completion in an interactive bash.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { Child } from '../lib/child.mjs';
import { until, weir } from '../lib/cluster.mjs';
import { commands, helpOf } from '../lib/help.mjs';

const dir = mkdtempSync(join(tmpdir(), 'weir-manual-'));
after(() => rmSync(dir, { recursive: true }));

/** Descriptions are indented by 29 columns, and may begin with a flag. */
function flagsIn(help) {
  const flags = [...help.matchAll(/^(?! {29}-) +(?:-., )?(--[\w-]+)/gm)];
  const ofArgp = ['--help', '--usage', '--version'];
  return flags.map(([, flag]) => flag).filter((flag) => !ofArgp.includes(flag));
}
const all = new Map();
for (const command of await commands()) all.set(command, flagsIn(await helpOf(command)));

/** The text of a page, which must format without a warning. */
function show(path) {
  const options = ['-man', '-ww', '-Tutf8', '-P-cbou'];
  const { status, stdout, stderr } = spawnSync('groff', [...options, path]);
  assert.deepEqual([status, String(stderr)], [0, ''], path);
  return String(stdout);
}

test('the pages have every command, flag and option, and groff has no warning', () => {
  execFileSync(weir, ['manual', dir]);
  const names = readdirSync(join(dir, 'man1'));
  const pages = new Map(names.map((name) => [name, show(join(dir, 'man1', name))]));
  const [main, shared] = pages.get('weir.1').split('CLUSTER OPTIONS');
  assert.ok(all.get('log consume').includes('--from-time'));
  for (const [command, flags] of all) {
    const [group] = command.split(' ');
    const page = pages.get(`weir-${group}.1`);
    assert.ok(main.includes(`weir-${group}(1)`), group);
    assert.ok(page.includes(`weir ${command} [OPTION...]`), command);
    for (const flag of flags) assert.match(page + shared, new RegExp(`^ +(-., )?${flag}\\b`, 'm'));
  }
  assert.doesNotMatch(pages.get('weir-https.1'), /--for-relay/, 'a hidden option');

  const options = show(join(dir, 'man5/weir.conf.5'));
  const help = execFileSync(weir, ['node', '--help-config'], { encoding: 'utf8' });
  for (const name of help.match(/^\S+/gm)) assert.match(options, new RegExp(`^ +${name}\\s`, 'm'));
  assert.match(options, /raft.heartbeat_ms\s+Interval .*\s+Takes 5 to 10000; default 50\./);
});

test('the help of doctor names all its subjects', async () => {
  const [, subjects] = /there are (.*)/.exec(spawnSync(weir, ['doctor', 'nothing']).stderr);
  assert.ok((await helpOf('doctor')).replace(/\s+/g, ' ').includes(`Subjects: ${subjects}.`));
});

test('`weir help` before a command shows the help of that command', () => {
  const outputOf = (...words) => String(execFileSync(weir, words));
  for (const words of [['doctor'], ['cluster'], ['cluster', 'remove']]) {
    assert.equal(outputOf('help', ...words), outputOf(...words, '--help'));
  }
});

const script = join(dir, 'weir.bash');
writeFileSync(script, execFileSync(weir, ['completion']));

test('the script offers the flags of every command', () => {
  const ask = `source "$1"; shift
for command; do
  COMP_WORDS=(weir $command --); COMP_CWORD=$((\${#COMP_WORDS[@]} - 1))
  _weir weir -- "\${COMP_WORDS[-2]}"; echo "\${COMPREPLY[*]}"
done`;
  const lines = String(execFileSync('bash', ['-c', ask, 'bash', script, ...all.keys()])).split(
    '\n',
  );
  [...all].forEach(([command, flags], i) => {
    assert.deepEqual(lines[i].split(' ').sort(), [...flags, '--help'].sort(), command);
  });
});

test('the tab key completes commands, flags and files', async () => {
  const cwd = join(dir, 'files');
  mkdirSync(join(cwd, 'backups'), { recursive: true });
  writeFileSync(join(cwd, 'my node.conf'), '');
  const start = join(dir, 'bashrc');
  const show = `weir() { printf '<%s>' "$@"; echo ' ran'; }`;
  writeFileSync(start, `source ${script}; cd ${cwd}; unset HISTFILE; PS1='ready> '; ${show}\n`);
  const terminal = ['-qc', `bash --rcfile ${start} -i`, '/dev/null'];
  const env = { ...process.env, TERM: 'dumb', INPUTRC: '/dev/null' };
  const bash = new Child('script', terminal, { stdio: 'pipe', env });
  const cases = {
    'doc\t': '<doctor>',
    'cluster bal\t--wa\t': '<cluster><balance><--wait>',
    'user create ann --disp\t': '<user><create><ann><--display-name>',
    'node --config my\t': '<node><--config><my node.conf>',
    'node --config=my\t': '<node><--config=my node.conf>',
    'node -c my\t': '<node><-c><my node.conf>',
    'backup list b\t': '<backup><list><backups/>',
    'backup run --media b\t': '<backup><run><--media><backups/>',
    'backup run --timeout b\t': '<backup><run><--timeout><b>',
    'user create m\t': '<user><create><m>',
    'nothing doc\t': '<nothing><doc>',
  };
  for (const [keys, expected] of Object.entries(cases)) {
    await until('the prompt', () => bash.out.endsWith('ready> '), 60_000, 10);
    bash.out = '';
    bash.stdin.write(`weir ${keys}\n`);
    const [, words] = await until(keys, () => /(<.*>) ran/.exec(bash.out), 60_000, 10);
    assert.equal(words, expected);
  }
  bash.stdin.end('exit\n');
  await bash.ended;
});

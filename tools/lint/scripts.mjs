// The linters for scripts: ESLint and Prettier for JavaScript and TypeScript, and ShellCheck.
import { readFileSync, writeFileSync } from 'node:fs';
import { extname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { LintError, run } from './run.mjs';

const besideThis = (name) => fileURLToPath(new URL(name, import.meta.url));

// Both tools choose the parser by the file's extension. Node runs a file without one as CommonJS.
function withExtension(path) {
  return extname(path) === '' ? `${path}.cjs` : path;
}

export async function checkEslint(paths, { fix }) {
  const { ESLint } = await import('eslint');
  const eslint = new ESLint({ overrideConfigFile: besideThis('eslint.config.mjs'), fix });
  const findings = [];
  for (const path of paths) {
    // A file that no configuration matches gets a warning, and warnings are findings.
    const options = { filePath: withExtension(path), warnIgnored: true };
    const [result] = await eslint.lintText(readFileSync(path, 'utf8'), options);
    if (result.output !== undefined) writeFileSync(path, result.output);
    for (const { line = 1, message, ruleId } of result.messages) {
      findings.push(`${path}:${line}: ${message} [${ruleId ?? 'eslint'}]`);
    }
  }
  return findings;
}

export async function checkPrettier(paths, { fix }) {
  const prettier = await import('prettier');
  const options = JSON.parse(readFileSync(besideThis('../../.prettierrc.json'), 'utf8'));
  const findings = [];
  for (const path of paths) {
    const text = readFileSync(path, 'utf8');
    let formatted;
    try {
      formatted = await prettier.format(text, { ...options, filepath: withExtension(path) });
    } catch (error) {
      findings.push(`${path}:1: Prettier cannot read it: ${error.message}`);
      continue;
    }
    if (formatted === text) continue;
    if (fix) {
      writeFileSync(path, formatted);
    } else {
      findings.push(`${path}:1: not formatted by Prettier (./dev lint --fix)`);
    }
  }
  return findings;
}

export async function checkShell(paths) {
  const options = ['--norc', '--external-sources', '--source-path=SCRIPTDIR', '--format=gcc'];
  const { status, stdout, stderr } = await run('shellcheck', [...options, '--', ...paths]);
  if (status === 0) return [];
  if (status !== 1 || stdout === '') throw new LintError(`shellcheck failed: ${stderr.trim()}`);
  return stdout.trim().split('\n');
}

// Plain JavaScript without dependencies: this runs before anything is installed or built.
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import process from 'node:process';
import { fileURLToPath } from 'node:url';

/** The checkout's top folder. */
export const root = resolve(dirname(fileURLToPath(import.meta.url)), '..');

/**
 * Returns the program and arguments that run npm. On Windows npm is a batch file that needs a shell, which splits paths
 * at spaces, so Node.js runs npm's script directly.
 */
export function npm(...args) {
  const given = process.env.npm_execpath ?? '';
  if (/npm-cli\.js$/.test(given)) return { program: process.execPath, args: [given, ...args] };
  if (process.platform !== 'win32') return { program: 'npm', args };
  const beside = join(dirname(process.execPath), 'node_modules', 'npm', 'bin', 'npm-cli.js');
  return { program: process.execPath, args: [beside, ...args] };
}

/** From now on, this process and its children record the size of each download. See programs/downloads.ts. */
export function countDownloads() {
  const folder = mkdtempSync(join(tmpdir(), 'cluster-backup-downloads-'));
  process.env.CLUSTER_BACKUP_TEST_DOWNLOADS = join(folder, 'bytes.txt');
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
}

/** Returns an environment in which npm records how much it downloads, after `countDownloads`. */
export function withDownloadCounter(env) {
  if (env.CLUSTER_BACKUP_TEST_DOWNLOADS === undefined) return env;
  const counter = new URL('programs/downloadCounter.mjs', import.meta.url);
  return { ...env, NODE_OPTIONS: `${env.NODE_OPTIONS ?? ''} --import=${counter.href}` };
}

/** Runs a program in this terminal, and throws if it fails. */
export async function runHere(program, args, env = process.env) {
  const child = spawn(program, args, { cwd: root, env, stdio: 'inherit' });
  const code = await new Promise((done, failed) => {
    child.once('error', failed);
    child.once('exit', (exitCode, signal) => done(exitCode ?? signal));
  });
  if (code !== 0) throw new Error(`${program} ${args.join(' ')} ended with ${code}`);
}

async function packagesIn(lockFile) {
  const text = await readFile(join(root, lockFile), 'utf8').catch(() => undefined);
  return text === undefined ? undefined : JSON.parse(text).packages;
}

/** Whether node_modules matches the lock file. File times are meaningless after a checkout. */
async function isInstalled() {
  const wanted = await packagesIn('package-lock.json');
  const present = await packagesIn('node_modules/.package-lock.json');
  if (wanted === undefined || present === undefined) return false;
  return Object.entries(wanted).every(([path, entry]) => {
    if (path === '' || entry.optional || entry.devOptional) return true;
    return present[path]?.version === entry.version;
  });
}

/** Installs the npm packages if they are missing or differ from the lock file. */
export async function ensureInstalled() {
  if (await isInstalled()) return;
  console.log('Installing the npm packages …');
  // `npm install --global` of a git URL passes its `--global` on to nested calls.
  const env = { ...process.env, npm_config_global: 'false' };
  const options = [
    '--no-audit',
    '--no-fund',
    '--ignore-scripts',
    '--include=dev',
    '--loglevel=error',
  ];
  const { program, args } = npm('ci', ...options);
  await runHere(program, args, withDownloadCounter(env));
}

/** Builds dist/ and out/. */
export async function build(...options) {
  await runHere(process.execPath, ['scripts/build.mjs', ...options]);
}

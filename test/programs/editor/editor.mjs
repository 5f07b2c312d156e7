// Plain JavaScript without dependencies, because `npm start` runs it while the npm packages are still being installed.
import { spawn } from 'node:child_process';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { mkdir, readFile, rename, writeFile } from 'node:fs/promises';
import { delimiter, dirname, join, resolve } from 'node:path';
import process from 'node:process';
import { fileURLToPath } from 'node:url';
import { npm, root, withDownloadCounter } from '../../install.mjs';

const here = fileURLToPath(import.meta.url);
const parts = JSON.parse(readFileSync(join(dirname(here), 'editor.json'), 'utf8'));
const ownNodeFits = Number(process.versions.node.split('.')[0]) === parts.node;
const nodeName = `node-${process.platform}-${process.arch}`;

/** The variables that npm sets for a script. A nested npm would mistake them for its own settings. */
const inherited =
  /^(npm_(package|lifecycle)_|npm_config_(local_prefix|prefix|global_prefix)$|INIT_CWD$)/;

async function npmIn(cwd, env, ...args) {
  const { program, args: all } = npm(...args, '--no-audit', '--no-fund');
  const child = spawn(program, all, {
    cwd,
    env: withDownloadCounter(env),
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let said = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (text) => (said = (said + text).slice(-4000)));
  }
  const code = await new Promise((done, failed) => child.once('error', failed).once('close', done));
  if (code !== 0) throw new Error(`npm ${args.join(' ')} ended with ${code}:\n${said}`);
}

/** Installs the VS Code server into an empty folder, with its own Node.js if this one has another major version. */
async function installInto(folder) {
  const plain = Object.entries(process.env).filter(([name]) => !inherited.test(name));
  const env = { ...Object.fromEntries(plain), npm_config_jobs: 'max' };
  await writeFile(join(folder, 'package.json'), JSON.stringify({ private: true }));
  const node = ownNodeFits ? [] : [`${nodeName}@${parts.node}`];
  // The install script of code-server would fail on parts that are not needed.
  await npmIn(
    folder,
    env,
    'install',
    `code-server@${parts.codeServer}`,
    ...node,
    '--ignore-scripts',
  );
  const own = join(folder, 'node_modules', nodeName);
  const program = ownNodeFits ? process.execPath : join(own, 'bin', 'node');
  const inner = {
    ...env,
    PATH: `${dirname(program)}${delimiter}${env.PATH ?? ''}`,
    // The headers come with the package: nothing else is downloaded for compiling.
    npm_config_nodedir: ownNodeFits ? dirname(dirname(program)) : own,
  };
  const editor = join(folder, 'node_modules', 'code-server', 'lib', 'vscode');
  await removeUnusedDependencies(join(editor, 'package.json'));
  await npmIn(editor, inner, 'install', '--omit=dev', '--ignore-scripts');
  // The other native modules are prebuilt or unused.
  await npmIn(editor, inner, 'rebuild', ...parts.compiled);
  for (const name of parts.compiled) {
    if (existsSync(join(editor, 'node_modules', name, 'build', 'Release'))) continue;
    throw new Error(`${name} was not compiled.`);
  }
}

/** Leaves out the large packages that only the editor's chat agents load. */
async function removeUnusedDependencies(file) {
  const manifest = JSON.parse(await readFile(file, 'utf8'));
  for (const name of parts.unused) delete manifest.dependencies[name];
  await writeFile(file, JSON.stringify(manifest, null, 2));
}

function isOnPath(program) {
  return (process.env.PATH ?? '').split(delimiter).some((path) => existsSync(join(path, program)));
}

/**
 * Starts installing the server if it will be needed and the compilers are present. Never rejects: anything missing is
 * installed, or reported, when the editor starts.
 */
export async function installEarly() {
  const cache = resolve(process.env.CLUSTER_BACKUP_CACHE ?? join(root, '.cache'));
  const target = join(cache, `vscode-host-${parts.codeServer}`);
  const canCompile = ['g++', 'make', 'python3'].every(isOnPath);
  if (existsSync(target) || isOnPath('code') || !canCompile || process.platform === 'win32') return;
  console.log('Installing VS Code for the browser, which takes two minutes …');
  const draft = `${target}.${process.pid}.partial`;
  await mkdir(draft, { recursive: true });
  const child = spawn(process.execPath, [here, draft], { stdio: 'ignore', detached: true });
  const forget = () => {
    try {
      process.kill(-child.pid, 'SIGKILL');
    } catch {
      // The process has already exited.
    }
    rmSync(draft, { recursive: true, force: true });
  };
  process.once('exit', forget);
  const code = await new Promise((done) => child.once('error', done).once('exit', done));
  if (code === 0) await rename(draft, target).catch(() => undefined);
  process.off('exit', forget);
  rmSync(draft, { recursive: true, force: true });
}

if (process.argv[1] === here) await installInto(resolve(process.argv[2]));

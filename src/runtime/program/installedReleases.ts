import { readdir, realpath, stat } from 'node:fs/promises';
import { basename, delimiter, isAbsolute, join, resolve } from 'node:path';
import * as z from 'zod';
import type { Environment } from '../../core/util/environment';
import { tryReadJsonRecord } from '../../host/fs/jsonRecord';
import { compareVersions } from '../../core/util/versions';
import { runProgram } from '../../host/programs/runProgram';
import { versionsFolderOf } from './launcherText';
import { launcherOf, readLauncher } from './placeProgram';

export interface Release {
  version: string;
  /** Its `cli.js`. */
  script: string;
}

export interface RunnableRelease extends Release {
  node: string;
}

const BELOW_PREFIX = 'lib/node_modules/cluster-backup/dist/cli.js';
const EDITOR_FOLDERS = ['.vscode', '.vscode-server', '.vscode-insiders', '.vscode-oss'];
const EXTENSION_PREFIX = 'cluster-backup.cluster-backup-';
const START_TIMEOUT_MS = 60_000;
const packageSchema = z.object({ name: z.literal('cluster-backup'), version: z.string() });

/** Whether npm or the editor has installed this `cli.js`. A checkout is not installed, also after `npm link`. */
export function isInstalledRelease(script: string): boolean {
  const folder = basename(resolve(script, '../..'));
  return script.endsWith(`/${BELOW_PREFIX}`) || folder.startsWith(EXTENSION_PREFIX);
}

/**
 * Returns this user's releases, newest first, and the Node.js programs that may run them.
 *
 * @param ownScript the `cli.js` of this process, which an update may have replaced
 */
export async function findReleases(ownScript: string, home: string, env: Environment) {
  const launcher = await readLauncher(home);
  const pathFolders = (env['PATH'] ?? '').split(delimiter).filter((folder) => isAbsolute(folder));
  const nodes = await trustedFiles([
    process.execPath,
    ...(await otherVersionsOf(process.execPath)),
    ...(await otherVersionsOf(launcher?.node ?? '')),
    ...(await pathsIn(join(home, '.nvm/versions/node'), 'bin/node')),
    ...pathFolders.map((folder) => join(folder, 'node')),
    ...(launcher?.nodes ?? []),
  ]);
  const prefixes = [join(home, '.local'), ...nodes.map((node) => resolve(node, '../..'))];
  const extensions = await Promise.all(
    EDITOR_FOLDERS.map((folder) => pathsIn(join(home, folder, 'extensions'), 'dist/cli.js')),
  );
  const found = await trustedFiles([
    ...prefixes.map((prefix) => join(prefix, BELOW_PREFIX)),
    ...pathFolders.map((folder) => join(folder, 'cluster-backup')),
    ...extensions.flat().filter(isInstalledRelease),
  ]);
  const scripts = [ownScript, ...found.filter(isInstalledRelease), ...(launcher?.scripts ?? [])];
  const releases: Release[] = [];
  for (const script of new Set(scripts)) {
    const version = await versionOf(script);
    if (version !== undefined) releases.push({ version, script });
  }
  return { nodes, releases: releases.sort((a, b) => compareVersions(b.version, a.version)) };
}

/** Starts a release with each Node.js until that works. The result has the version that the program itself prints. */
export async function tryRelease(
  { script }: Release,
  nodes: readonly string[],
): Promise<RunnableRelease | { reason: string }> {
  const isBeside = (node: string) => resolve(node, '../..', BELOW_PREFIX) === script;
  const options = {
    env: { ...process.env, ELECTRON_RUN_AS_NODE: '1' },
    timeoutMs: START_TIMEOUT_MS,
  };
  let reason: string | undefined;
  for (const node of new Set([...nodes.filter(isBeside), ...nodes])) {
    const { stdout, stderr, failure } = await runProgram(node, [script, '--version'], options);
    if (failure === undefined && stdout !== '') return { script, node, version: stdout.trim() };
    reason ??= /^\w*Error: (.*)/m.exec(stderr)?.[1] ?? `It ${failure ?? 'prints no version'}.`;
  }
  return { reason: reason ?? 'Node.js was not found.' };
}

async function versionOf(script: string): Promise<string | undefined> {
  const folder = resolve(script, '../..');
  if (launcherOf(script) !== undefined) return basename(folder).split('_')[0];
  return (await tryReadJsonRecord(join(folder, 'package.json'), packageSchema))?.version;
}

async function otherVersionsOf(node: string): Promise<string[]> {
  const { versions, below = '' } = versionsFolderOf(node);
  return versions === undefined ? [] : pathsIn(versions, below);
}

async function pathsIn(folder: string, below: string): Promise<string[]> {
  const names = await readdir(folder).catch(() => []);
  return names.map((name) => join(folder, name, below));
}

/** Returns the real paths of the files that exist. The program of another user must not get the schedule's secrets. */
async function trustedFiles(paths: readonly string[]): Promise<string[]> {
  const ownerOf = async (path: string) => (await stat(path).catch(() => undefined))?.uid;
  const owners = [0, process.getuid?.(), await ownerOf(process.execPath)];
  const files = new Set<string>();
  for (const path of paths) {
    const owner = await ownerOf(path);
    if (owner !== undefined && owners.includes(owner))
      files.add(await realpath(path).catch(() => path));
  }
  return [...files];
}

import { cp, mkdir, mkdtemp, symlink, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { RELAY_IMAGE } from '../../../src/systems/docker/config/schema';
import type { RunningEngine } from './engine';
import { repositoryRoot } from '../folders';
import { run } from '../processes';

const APPLETS = ['sh', 'mkdir', 'chown', 'chmod', 'cat', 'id', 'touch', 'ln'];

/** Engines have no route out, so `npm ci` takes the packages of this repository. */
const NPM = '#!/bin/sh\n[ "$1" = ci ] && [ -f package-lock.json ] && ln -s /opt/node_modules .\n';

/**
 * Returns the files of a stand-in for the official image of Node.js, as a tar: a shell, and this very Node with the
 * libraries that it loads.
 */
export async function nodeImageFiles(work: string, { hasNpm = false } = {}): Promise<string> {
  const root = await mkdtemp(join(work, 'node-'));
  for (const name of ['bin', 'etc', 'run', 'tmp', 'usr/bin', 'usr/local/bin', 'var']) {
    await mkdir(join(root, name), { recursive: true });
  }
  const busybox = (await run('sh', ['-c', 'command -v busybox'])).trim();
  await cp(busybox, join(root, 'bin/busybox'), { dereference: true });
  for (const path of [...APPLETS.map((name) => `bin/${name}`), 'usr/bin/env'])
    await symlink('/bin/busybox', join(root, path));
  // As in Debian. A pod's token is mounted through this link.
  await symlink('/run', join(root, 'var/run'));
  await cp(process.execPath, join(root, 'usr/local/bin/node'), { dereference: true });
  const libraries = await run('ldd', [process.execPath]);
  for (const [, path = ''] of libraries.matchAll(/(\/\S+) \(0x/g)) {
    await mkdir(join(root, dirname(path)), { recursive: true });
    await cp(path, join(root, path), { dereference: true });
  }
  await writeFile(join(root, 'etc/passwd'), 'node:x:1000:1000::/tmp:/bin/sh\n');
  if (hasNpm) await writeFile(join(root, 'usr/local/bin/npm'), NPM, { mode: 0o755 });
  const file = `${root}.tar`;
  const tar = (...args: string[]) =>
    run('tar', ['--owner=0', '--group=0', '--mode=a+rX', '-f', file, ...args]);
  await tar('-c', '-C', root, '.');
  if (hasNpm) await tar('-r', '-C', repositoryRoot, '--transform=s,^,opt/,S', 'node_modules/');
  return file;
}

/** Gives each engine the stand-in for the image of a swarm's relay. */
export async function importRelayImage(engines: readonly RunningEngine[]): Promise<void> {
  if (engines[0] === undefined) return;
  const files = await nodeImageFiles(engines[0].folder);
  await Promise.all(engines.map((engine) => engine.docker('import', files, RELAY_IMAGE)));
}

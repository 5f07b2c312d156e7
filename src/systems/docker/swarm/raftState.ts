import { X509Certificate } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { lstat, readdir, readFile, readlink } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { pack, type Pack } from 'tar-stream';
import * as z from 'zod';
import { defined } from '../../../core/util/defined';
import { messageOf, throwIfCancelled } from '../../../core/errors';
import { asError } from '../../../core/util/catchErrors';
import type { BackupSource, RunContext } from '../../../core/ports';
import { VERSION } from '../../../core/version';
import { swarmErrors } from '../errors';
import { streamArchive } from '../archive/archiveWriter';
import { RAFT_FOLDER, type SwarmManifest } from '../archive/layout';
import { ONE_FILE_VERSION } from '../archive/versions';
import type { DockerConnections } from '../cluster/connections';
import { readSmallText } from '../../../host/fs/smallFile';

/** The note for a copy that needs the unlock key. */
export const AUTOLOCK_NOTE =
  'Autolock was on. To read the Raft state, you need the unlock key, which is not in the backup.';

/** The facts that can be read from a manager's `swarm` folder. */
interface RaftFacts {
  node: string;
  nodeId: string | undefined;
  clusterId: string | undefined;
  address: string | undefined;
  autolock: boolean;
}

/** Describes the machine that a Raft state can be restored on, as far as that is known. */
export function raftNote({
  node,
  address,
  engineVersion,
}: NonNullable<SwarmManifest['raft']>): string {
  const manager = address === undefined ? node : `${node} at ${address}`;
  const version =
    engineVersion === undefined ? 'the same version of Docker' : `Docker ${engineVersion}`;
  return `The Raft state is that of the manager ${manager}. To restore it, you need a machine with that address and ${version}.`;
}

type EntryHeader = Parameters<Pack['entry']>[0];

const stateSchema = z.looseObject({ AdvertiseAddr: z.string().optional() });

/**
 * Reads the unencrypted files next to a manager's Raft state (moby/swarmkit ca/config.go, ca/keyreadwriter.go).
 *
 * @param folder the `swarm` folder of a data root
 * @throws `swarm.noRaftState` if it is not a manager's
 */
async function readRaftFacts(folder: string): Promise<RaftFacts> {
  const read = (name: string) => readSmallText(join(folder, name));
  try {
    await readdir(join(folder, 'raft'));
    const [key, certificate, state] = await Promise.all([
      read('certificates/swarm-node.key'),
      read('certificates/swarm-node.crt'),
      read('docker-state.json').catch(() => '{}'),
    ]);
    const subject = new X509Certificate(certificate).subject;
    const part = (name: string) => new RegExp(`^${name}=(.+)$`, 'm').exec(subject)?.[1];
    if (part('OU') !== 'swarm-manager') {
      throw swarmErrors.noRaftState({ message: `${folder} belongs to a worker.` });
    }
    return {
      node: hostname(),
      nodeId: part('CN'),
      clusterId: part('O'),
      address: stateSchema.parse(JSON.parse(state)).AdvertiseAddr?.replace(/:\d+$/, ''),
      autolock: isLockedKey(key),
    };
  } catch (cause) {
    if (cause instanceof Error && cause.name === 'ClusterBackupError') throw cause;
    throw swarmErrors.noRaftState({
      message: `${folder} contains no Raft state of a manager: ${messageOf(cause)}.`,
      cause,
    });
  }
}

/** Whether a node's key is encrypted with an unlock key. */
function isLockedKey(pem: string): boolean {
  return /^-----BEGIN ENCRYPTED|^Proc-Type:\s*4,\s*ENCRYPTED/m.test(pem);
}

/**
 * Throws if an engine has the folder open, which shows as a lock on `worker/tasks.db`. This uses /proc/locks, so it
 * detects nothing outside Linux.
 *
 * @throws `swarm.engineRunning`
 */
async function assertEngineStopped(folder: string): Promise<void> {
  const locks = await readFile('/proc/locks', 'utf8').catch(() => '');
  for (const name of ['worker/tasks.db', 'state.json', 'docker-state.json']) {
    const info = await lstat(join(folder, name), { bigint: true }).catch(() => undefined);
    if (info === undefined) continue;
    if (new RegExp(`:${info.ino} `).test(locks)) {
      throw swarmErrors.engineRunning({
        message: `An engine has ${join(folder, name)} open. Stop it before you copy ${folder}.`,
      });
    }
  }
}

/**
 * Packs a folder as the engine would: names begin with `./`, and owners, modes and times are kept. The stream gives a
 * complete tar or fails.
 */
function packFolder(folder: string, signal: AbortSignal): Readable {
  const tar = pack();
  addFolder(tar, folder, '.', signal).then(
    () => tar.finalize(),
    (error: unknown) => tar.destroy(asError(error)),
  );
  return tar as unknown as Readable;
}

async function addFolder(
  tar: Pack,
  root: string,
  name: string,
  signal: AbortSignal,
): Promise<void> {
  throwIfCancelled(signal);
  await addEntry(tar, await headerOf(root, name, 'directory'));
  const entries = await readdir(join(root, name), { withFileTypes: true });
  entries.sort((a, b) => (a.name < b.name ? -1 : 1));
  for (const entry of entries) {
    const inner = `${name}/${entry.name}`;
    if (entry.isDirectory()) await addFolder(tar, root, inner, signal);
    else if (entry.isSymbolicLink()) {
      const linkname = await readlink(join(root, inner));
      await addEntry(tar, { ...(await headerOf(root, inner, 'symlink')), linkname });
    } else if (entry.isFile()) await addFile(tar, root, inner, signal);
  }
}

async function headerOf(
  root: string,
  name: string,
  type: 'file' | 'directory' | 'symlink',
): Promise<EntryHeader> {
  const { mode, uid, gid, mtime } = await lstat(join(root, name));
  return { name, type, mode: mode & 0o7777, uid, gid, mtime };
}

function addEntry(tar: Pack, header: EntryHeader): Promise<void> {
  return new Promise((resolve, reject) => {
    tar.entry(header, '', (error) => (error instanceof Error ? reject(error) : resolve()));
  });
}

async function addFile(tar: Pack, root: string, name: string, signal: AbortSignal): Promise<void> {
  const header = await headerOf(root, name, 'file');
  const { size } = await lstat(join(root, name));
  if (size === 0) return addEntry(tar, header);
  // The entry fails if the file has shrunk.
  await pipeline(
    createReadStream(join(root, name), { end: size - 1 }),
    tar.entry({ ...header, size }),
    { signal },
  );
}

const UNKNOWN = 'unknown';

/**
 * Copies this machine's Raft state while its engine is stopped, as Docker's documentation describes.
 *
 * @throws `swarm.engineRunning`, `swarm.noRaftState`
 */
export async function startColdBackup(
  connections: DockerConnections,
  folder: string,
  context: RunContext,
): Promise<BackupSource> {
  const facts = await readRaftFacts(folder);
  await assertEngineStopped(folder);
  const raft: SwarmManifest['raft'] = {
    folder: RAFT_FOLDER,
    node: facts.node,
    ...defined({ address: facts.address }),
    taken: 'cold',
    autolock: facts.autolock,
  };
  const notes = ['The Raft state was copied while the engine was stopped.', raftNote(raft)];
  if (facts.autolock) notes.push(AUTOLOCK_NOTE);
  const manifest: SwarmManifest = {
    format: 'cluster-backup/swarm',
    version: ONE_FILE_VERSION,
    created: context.clock.now().toISOString(),
    by: VERSION,
    cluster: connections.cluster.name,
    engine: { name: facts.node, version: UNKNOWN, apiVersion: UNKNOWN },
    mode: 'cold',
    parts: ['raft'],
    definitions: {},
    volumes: [],
    left: [],
    raft,
    notes,
  };
  const { stream, checker, done } = streamArchive(context, async (archive, { signal }) => {
    await archive.manifest(manifest);
    context.progress({ phase: 'Copying the Raft state' });
    const content = archive.content(RAFT_FOLDER);
    for await (const chunk of packFolder(folder, signal) as AsyncIterable<Uint8Array>) {
      await content.write(chunk);
    }
    await content.end();
    // The engine may have been started meanwhile.
    await assertEngineStopped(folder);
    await archive.finish(context.clock.now());
  });
  connections.keepOpenUntil(done);
  return { stream, checker, notes };
}

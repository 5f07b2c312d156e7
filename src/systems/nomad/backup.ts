import { createHash } from 'node:crypto';
import { pipeline, type Readable, Transform } from 'node:stream';
import { coreErrors, hasCode } from '../../core/errors';
import type { BackupRequest, BackupSource, RunContext, SnapshotReport } from '../../core/ports';
import { defined } from '../../core/util/defined';
import type { HttpReply } from '../shared/http/client';
import { ifDenied, type NomadClient, SNAPSHOT_PATH } from './api/client';
import { hasAllPermissions, readToken } from './api/token';
import { nomadErrors } from './errors';
import { nomadFactsOf } from './snapshot/facts';
import { readStatus } from './status';
import { licenceNeeds } from '../shared/raft/licence';

const SAVE = {
  purpose: 'make a snapshot',
  needs: 'a management token, or in Nomad 1.11.3 and later the operator capability "snapshot-save"',
};

/**
 * Starts a snapshot. Nomad builds all of it before it responds. Compression is not offered, because Nomad would
 * compress the gzip file again.
 */
export async function startBackup(
  client: NomadClient,
  request: BackupRequest,
  { signal, progress }: RunContext,
): Promise<BackupSource> {
  const { mode } = request;
  if (mode !== 'consistent' && mode !== 'stale')
    throw coreErrors.unsupported({ message: `Nomad has no backup mode "${mode}".` });
  progress({ phase: 'Checking the status of the cluster' });
  const { status } = await readStatus(client, signal);
  const notes = mode === 'stale' ? [await checkStaleness(client, signal)] : [];
  if (status.reason !== undefined) notes.push(`The cluster was not healthy. ${status.reason}`);
  progress({ phase: 'Waiting for the cluster to make a snapshot' });
  const reply = await client.stream(SNAPSHOT_PATH, {
    ...SAVE,
    query: { stale: mode === 'stale' ? '' : undefined },
    headersTimeout: client.target.timeouts.prepare * 1000,
    signal,
  });
  const origin: Record<string, string> = { ...defined({ region: status.site?.name }) };
  const source: BackupSource = {
    stream: withDigestCheck(reply, client.target.where),
    ...defined({ systemVersion: status.version }),
    needs: licenceNeeds('NOMAD', status.version),
    notes,
    origin,
    isSameCluster: ({ clusterId }) =>
      clusterId && origin['clusterId'] ? clusterId === origin['clusterId'] : undefined,
    // The core reads the other members once this has returned.
    validate(report) {
      const facts = nomadFactsOf(report);
      Object.assign(origin, defined({ clusterId: facts.clusterId }));
      if (request.encryption === undefined || request.encryption.kind === 'none')
        notes.push(exposureNote(report));
      source.gaps = report.leftOut?.gaps;
    },
  };
  return source;
}

function exposureNote(report: SnapshotReport): string {
  const facts = nomadFactsOf(report);
  const unreadable =
    facts.variablesWithMissingKey + facts.variablesWithRedactedKey + facts.variablesWithExternalKey;
  const exposed = unreadable === report.counts['Variables'] ? '' : 'variable, ';
  return `This backup is not encrypted: anyone who can read it gets every ${exposed}ACL token and job. Set \`encryption\`.`;
}

/** Nomad can't be asked what a token may do, so a limited token requests a snapshot, which is not read. */
export async function testSnapshotAccess(client: NomadClient, signal: AbortSignal): Promise<void> {
  const { status } = await readStatus(client, signal);
  if (status.health !== 'noLeader' && hasAllPermissions(await readToken(client, signal))) return;
  try {
    const { body } = await client.stream(SNAPSHOT_PATH, { ...SAVE, query: { stale: '' }, signal });
    body.on('error', () => undefined).destroy();
  } catch (error) {
    // A refusal comes at once, so a silent server is building the snapshot.
    if (!hasCode(error, 'http.timeout')) throw error;
  }
}

/** Enforces `staleLimit`, and returns a note. The response with the snapshot has no age, but that of a list has. */
async function checkStaleness(client: NomadClient, signal: AbortSignal): Promise<string> {
  const { where, staleLimit } = client.target;
  const request = { purpose: 'report the age of its data', query: { stale: '' }, signal };
  const reply = await client.text('/v1/namespaces', request).catch(ifDenied);
  const age = Number(reply?.headers['x-nomad-lastcontact']) / 1000;
  // A server that has seen no leader since its start reports an age of centuries.
  if (!(age < Date.now() / 1000)) return 'The server did not report how old its data was.';
  if (age <= staleLimit)
    return `Made by a server that had last heard from the leader ${age} s earlier.`;
  throw nomadErrors.staleTooOld({
    message: `${where} last heard from a leader ${age} s ago; the limit is ${staleLimit} s.`,
  });
}

/** A proxy may remove the header. The checksums inside the snapshot are verified in any case. */
function withDigestCheck({ body, headers }: HttpReply, where: string): Readable {
  const expected = /sha-256=([^\s,]+)/i.exec(headers['digest'] ?? '')?.[1];
  if (expected === undefined) return body;
  const hash = createHash('sha256');
  const checked = new Transform({
    highWaterMark: body.readableHighWaterMark,
    transform(chunk: Buffer, _encoding, done) {
      hash.update(chunk);
      done(null, chunk);
    },
    flush(done) {
      const message = `The snapshot from ${where} was cut off or changed on its way: it does not match its checksum.`;
      done(hash.digest('base64') === expected ? null : nomadErrors.digestMismatch({ message }));
    },
  });
  return pipeline(body, checked, () => undefined);
}

import { createHmac, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { pipeline, type Readable } from 'node:stream';
import { coreErrors } from '../../../core/errors';
import { succeeds } from '../../../core/util/catchErrors';
import { shellScript } from '../../../text/script';
import type { Environment } from '../../shared/http/settings';
import { checkIsolation, isolatedSocket, startIsolated } from '../../shared/isolatedProgram';
import { waitOrExplainFailure } from '../../shared/rehearsalProgram';
import { GrpcClient } from '../api/grpc';
import { etcdErrors } from '../errors';
import startMember from './startMember.sh';

const SERVER = {
  title: 'etcd',
  programs: ['etcd'],
  optionalPrograms: ['etcdutl', 'etcdctl'],
  refuse: etcdErrors.noRehearsalServer,
};
const TIMEOUT_MS = 600_000;

/** The plain snapshot arrives through a socket, so that it is only ever in memory. */
const RECEIVE_SNAPSHOT = `ELECTRON_RUN_AS_NODE=1 "$0" -e 'require("net").connect("in.sock").pipe(process.stdout)' > memory/snapshot.db`;
const SCRIPT = shellScript([startMember]);

export const checkRehearsal = (env: Environment): Promise<void> => checkIsolation(SERVER, env);

/** Restores a snapshot with etcd's own tool, and starts a member without a network. */
export async function startTemporaryEtcd(
  { folder, env }: { folder: string; env: Environment },
  snapshot: { stream: Readable; hasHash: boolean; authRevision: number | undefined },
  signal: AbortSignal,
): Promise<{ client: GrpcClient; stop: () => Promise<void> }> {
  const client = new GrpcClient({
    origin: 'http://localhost',
    socketPath: isolatedSocket(SERVER, folder),
    pathPrefix: '',
    headers: {},
    timeouts: { connect: TIMEOUT_MS, headers: TIMEOUT_MS, idle: TIMEOUT_MS },
    where: 'The temporary etcd',
  });
  const key = randomBytes(32).toString('hex');
  await writeFile(join(folder, 'token.key'), key, { mode: 0o600 });
  if (snapshot.authRevision !== undefined) client.token = rootToken(key, snapshot.authRevision);
  // etcd's tool reports a snapshot that ends early.
  const input = createServer((socket) => pipeline(snapshot.stream, socket, () => undefined));
  await once(input.listen(join(folder, 'in.sock')), 'listening');
  const program = startIsolated(
    SERVER,
    folder,
    {
      prepare: RECEIVE_SNAPSHOT,
      script: SCRIPT,
      args: snapshot.hasHash ? [] : ['--skip-hash-check'],
      port: 2379,
    },
    env,
  );
  const stop = () => {
    client.close();
    return program.stop();
  };
  try {
    const isReady = () => succeeds(client.call('Maintenance/Status', {}, signal));
    const failure = await waitOrExplainFailure(isReady, program.ended, signal, TIMEOUT_MS);
    if (failure === undefined) return { client, stop };
    const panic = /^panic: .*/m.exec(program.output())?.[0];
    // Other panics can come from this machine, or from its version of etcd.
    if (panic !== undefined && /page|freelist/.test(panic))
      throw coreErrors.checkAfterRestore({
        message: `etcd can't restore this snapshot: ${panic}.`,
        next: 'Make a new backup, and rehearse it.',
      });
    throw SERVER.refuse({ message: `The temporary etcd did not start: ${panic ?? failure}` });
  } catch (error) {
    await stop();
    throw error;
  } finally {
    input.close();
  }
}

/** Valid only in the temporary member, so that a rehearsal needs no password from the time of the backup. */
function rootToken(key: string, revision: number): string {
  const signed = [{ alg: 'HS256' }, { username: 'root', revision }]
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.');
  return `${signed}.${createHmac('sha256', key).update(signed).digest('base64url')}`;
}

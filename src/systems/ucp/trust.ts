import * as z from 'zod';
import { decodeText } from '../../core/config/textFile';
import type { RunContext } from '../../core/ports';
import { readSmallFile, whyUnreadable } from '../../vault/smallFile';
import type { NodeEngine } from '../shared/docker/cluster/engines';
import type { DockerEngine } from '../shared/docker/engine/engine';
import { onlyFile } from '../shared/docker/engine/onlyFile';
import { ucpErrors } from './errors';
import { CONTROLLER } from './installed';

const VOLUME = 'ucp-controller-server-certs';
/** Certificate files are far smaller. */
const MAX_BYTES = 256 << 10;

const controllerSchema = z.looseObject({
  Mounts: z.array(z.looseObject({ Name: z.string().nullish(), Destination: z.string() })).nullish(),
});
const swarmSchema = z.looseObject({
  TLSInfo: z.looseObject({ TrustRoot: z.string().nullish() }).nullish(),
});

/**
 * Collects the CAs for verifying the controllers, from sources that are already trusted: `apiCaFile`, the backup, and
 * the engines. The engines provide the controller's `ca.pem` and the swarm's root CA.
 *
 * @param facts `SnapshotReport.facts` of the backup
 * @returns PEM
 * @throws `ucp.badCaFile`
 */
export async function authorities(
  { apiCaFile, members, facts }: AuthoritySources,
  context: Pick<RunContext, 'signal'>,
): Promise<string[]> {
  const ofEntry = apiCaFile === undefined ? undefined : await caFile(apiCaFile);
  const ca = facts?.['ca'];
  const ofBackup = Array.isArray(ca) ? ca.map(String) : [];
  // Not every manager has a controller.
  const told = await Promise.all(
    members.flatMap(({ engine }) => [
      besideController(engine, context).catch(() => undefined),
      swarmRoot(engine, context).catch(() => undefined),
    ]),
  );
  context.signal.throwIfAborted();
  const all = [ofEntry, ...ofBackup, ...told].filter(
    (pem): pem is string => pem?.includes('-----BEGIN CERTIFICATE-----') === true,
  );
  return [...new Set(all)];
}

interface AuthoritySources {
  /** From the configuration. It may belong to a load balancer in front of the API, so the other CAs are used too. */
  apiCaFile: string | undefined;
  /** Engines of the swarm's nodes. */
  members: readonly Pick<NodeEngine, 'engine'>[];
  facts?: Readonly<Record<string, unknown>>;
}

async function caFile(path: string): Promise<string> {
  try {
    return decodeText(await readSmallFile(path)).text;
  } catch (cause) {
    const message = `The file ${path} (apiCaFile) ${whyUnreadable(cause)}.`;
    throw ucpErrors.badCaFile({ message, cause });
  }
}

/** Reads `ca.pem` next to the controller's certificate, through the engine, from the mounted volume. */
async function besideController(
  engine: DockerEngine,
  { signal }: Pick<RunContext, 'signal'>,
): Promise<string | undefined> {
  const { Mounts } = await engine.json(
    `/containers/${CONTROLLER}/json`,
    { purpose: 'inspect the controller', signal },
    controllerSchema,
  );
  const mount = (Mounts ?? []).find(({ Name }) => Name === VOLUME);
  if (mount === undefined) return undefined;
  const { body } = await engine.stream(`/containers/${CONTROLLER}/archive`, {
    query: { path: `${mount.Destination}/ca.pem` },
    purpose: 'read the CA of the controller',
    signal,
  });
  return (await onlyFile(body, MAX_BYTES))?.bytes.toString('utf8');
}

async function swarmRoot(
  engine: DockerEngine,
  { signal }: Pick<RunContext, 'signal'>,
): Promise<string | undefined> {
  const purpose = 'describe its swarm';
  const { TLSInfo } = await engine.json('/swarm', { purpose, signal, timeout: 25 }, swarmSchema);
  return TLSInfo?.TrustRoot ?? undefined;
}

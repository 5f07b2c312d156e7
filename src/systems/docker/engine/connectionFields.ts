import * as z from 'zod';
import { seconds } from '../../shared/http/fields';
import { hostProblem, hostText, isLocalEngine, parseHost, usesTls } from './host';

const path = z.string().min(1);

/** The fields of cluster-backup.jsonc that select an engine. Each system adds them to its schema. */
export const dockerConnectionSchema = z.object({
  host: z
    .string()
    .min(1)
    .superRefine((text, check) => {
      const problem = hostProblem(text);
      if (problem !== undefined) check.addIssue(problem);
    })
    .optional()
    .describe(
      'Address of a Docker engine: `unix:///var/run/docker.sock`, `tcp://host:2376`, `ssh://user@host` or ' +
        '`npipe:////./pipe/docker_engine`. Default: the engine that the docker command would use.',
    ),
  context: z
    .string()
    .min(1)
    .optional()
    .describe('Name of a Docker context (`docker context ls`), instead of `host`.'),
  clientBundle: path
    .optional()
    .describe(
      'Folder with the unpacked client bundle of UCP or MKE (env.sh, ca.pem, cert.pem, key.pem), instead of `host`.',
    ),
  caFile: path
    .optional()
    .describe(
      "File with the CA certificates (PEM) that sign the engine's. Default: the system's. Goes with `host`.",
    ),
  clientCert: path
    .optional()
    .describe('File with the client certificate (PEM). Goes with `host` and `clientKey`.'),
  clientKey: path.optional().describe('File with the key of `clientCert` (PEM).'),
  tlsServerName: z
    .string()
    .min(1)
    .optional()
    .describe("Name in the engine's certificate, if it differs from the address."),
  insecureSkipVerify: z
    .boolean()
    .optional()
    .describe(
      'Accepts any certificate. An attacker on the network could then control the cluster and read the backups. Use it only for tests.',
    ),
  timeouts: z
    .strictObject({
      connect: seconds.default(10).describe('To connect, TLS or ssh included, in seconds.'),
      headers: seconds.default(60).describe('Until a response begins, in seconds.'),
      idle: seconds
        .default(120)
        .describe(
          'Longest time without data during a response, in seconds. The total time has no limit.',
        ),
    })
    .prefault({})
    .describe('Time limits.'),
});

/** The configured connection to an engine. */
export type DockerConnection = z.infer<typeof dockerConnectionSchema>;

/** One configured engine of a cluster. */
export interface EngineEntry extends DockerConnection {
  /** The node's host name, if it is configured. */
  node?: string | undefined;
}

/** Fields with a path, which is resolved against the folder of the configuration file. */
export const dockerPathFields = ['clientBundle', 'caFile', 'clientCert', 'clientKey'] as const;

export const UNVERIFIED_ENGINE_WARNING =
  'The certificate of the engine is not verified (`insecureSkipVerify`). An attacker on the network could control the cluster.';
export const UNENCRYPTED_ENGINE_WARNING =
  'The connection to the engine is not encrypted (TCP). Anyone on that network could control the cluster. Use TLS or ssh://.';

/** Parses the connection fields, and ignores all others. */
export function parseDockerConnection(connection: unknown): DockerConnection {
  return dockerConnectionSchema.parse(connection);
}

/** Returns the fields that each engine of a cluster has for itself. */
export function engineFields() {
  const { timeouts: _, ...fields } = dockerConnectionSchema.shape;
  return fields;
}

/**
 * Builds the schema of the `engines` field, which lists the engines of a cluster's other nodes.
 *
 * @param owner starts the description of `node`: "The node's"
 * @param description what the engines are for, as a sentence
 */
export function enginesField(owner: string, description: string) {
  const node = z
    .string()
    .min(1)
    .optional()
    .describe(`${owner} host name. If the engine belongs to another node, it is refused.`);
  return z
    .array(z.strictObject({ node, ...engineFields() }))
    .max(1000)
    .optional()
    .describe(description);
}

const entrySchema = z.object({
  ...dockerConnectionSchema.shape,
  // Not strict, because a system may add its own timeouts.
  timeouts: z.object(dockerConnectionSchema.shape.timeouts.unwrap().shape).prefault({}),
  engines: enginesField('', ''),
});

/** Returns the configured engines of a cluster, with the main engine first. */
export function engineEntries(connection: unknown): [EngineEntry, ...EngineEntry[]] {
  const { engines = [], ...main } = entrySchema.parse(connection);
  return [main, ...engines.map((fields) => ({ ...fields, timeouts: main.timeouts }))];
}

/** Returns the address that a stored secret is bound to. An engine chosen by the environment gets a fixed value. */
export function engineSecretBinding(connection: unknown): string {
  const entry = parseDockerConnection(connection);
  if (entry.host !== undefined) {
    const host = parseHost(entry.host);
    return hostText(host, usesTls(host, hasTlsFields(entry)));
  }
  if (entry.context !== undefined) return `context:${entry.context}`;
  if (entry.clientBundle !== undefined) return `bundle:${entry.clientBundle}`;
  return 'docker:default';
}

/** Returns the warnings that need no request to the engine. */
export function dockerConnectionWarnings(connection: unknown): string[] {
  const entry = parseDockerConnection(connection);
  const warnings: string[] = [];
  if (entry.insecureSkipVerify) warnings.push(UNVERIFIED_ENGINE_WARNING);
  if (entry.host !== undefined) {
    const host = parseHost(entry.host);
    const isUnencrypted =
      host.kind === 'tcp' && !usesTls(host, hasTlsFields(entry)) && !isLocalEngine(host);
    if (isUnencrypted) warnings.push(UNENCRYPTED_ENGINE_WARNING);
  }
  return warnings;
}

/** Whether any TLS field is set, which makes `tcp://` use TLS. */
export function hasTlsFields(entry: Partial<DockerConnection>): boolean {
  const { caFile, clientCert, clientKey, tlsServerName, insecureSkipVerify } = entry;
  return [caFile, clientCert, clientKey, tlsServerName, insecureSkipVerify].some(
    (field) => field !== undefined && field !== false,
  );
}

/** The variables of the docker command that apply to a connection. */
export const dockerVariables = {
  addressVariables: ['DOCKER_HOST'],
  settingVariables: [
    'DOCKER_HOST',
    'DOCKER_CONTEXT',
    'DOCKER_CONFIG',
    'DOCKER_CERT_PATH',
    'DOCKER_TLS',
    'DOCKER_TLS_VERIFY',
    'DOCKER_CUSTOM_HEADERS',
  ],
} as const;

/** The warnings about all engines of a cluster. */
export function engineWarnings(connection: unknown): string[] {
  return [...new Set(engineEntries(connection).flatMap(dockerConnectionWarnings))];
}

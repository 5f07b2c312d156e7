import * as z from 'zod';
import { adviceSchema, fixSchema } from '../core/adviceSchema';
import { VERSION } from '../core/version';
import type { CallerMessage } from '../runtime/messages/workerMessages';
import { machineIdentitySchema } from '../core/model/machineIdentity';
import { compareMinorVersions } from '../core/util/versions';

// What a connection to a server adds to the messages of `../workers`. The server begins, with its welcome.

/** Each side sends a message at least this often, so that the other one notices a silent link. */
export const ALIVE_INTERVAL_MS = 10_000;

export type LaptopMessage =
  | CallerMessage
  | { type: 'alive' }
  /** `token` is random, and the same for all connections of one window or command. */
  | { type: 'hello'; by: string; token: string };

/** This much of a welcome is the same in all versions. */
export const versionSchema = z.object({
  type: z.literal('welcome'),
  version: z.string().regex(/^\d{1,6}\.\d{1,6}\.[\w.+-]{1,40}$/),
});

const shortText = z.string().max(4096);

/** What is needed to find a cluster's server, and its copies if that is lost. */
export const serverClustersSchema = z
  .array(z.object({ name: shortText, system: shortText, locations: z.array(shortText).max(100) }))
  .max(10_000);

/** Also stored in the list of servers, whose entries may lack both. */
export const serverIdentitySchema = z.object({
  /** As in the manifests of its backups. */
  machine: machineIdentitySchema.optional(),
  /** The same under each address, until the server starts again. It differs between users, and between clones of an image. */
  instance: shortText.optional(),
});

export const welcomeSchema = versionSchema.extend({
  ...serverIdentitySchema.shape,
  /** The paths are on the server. */
  configFile: shortText,
  defaultBackupFolder: shortText,
  home: shortText,
  /** Absent if the configuration has a mistake, which may hide clusters. */
  clusters: serverClustersSchema.optional(),
});
export type Welcome = z.infer<typeof welcomeSchema>;

export const errorInfoSchema = z.object({
  code: shortText,
  category: z.enum(['failed', 'refused', 'usage', 'cancelled']),
  message: z.string(),
  next: z.string(),
  advice: adviceSchema,
  fix: fixSchema,
  brief: z.string().optional(),
  detail: z.string().optional(),
  changes: z.array(z.looseObject({})).optional(),
  safetyBackup: shortText.optional(),
  isPlanOutdated: z.boolean().optional(),
  unfinished: z.array(z.looseObject({})).optional(),
});

const id = z.number();

export const serverMessageSchema = z.discriminatedUnion('type', [
  z.object({ type: z.literal('alive') }),
  z.object({
    type: z.literal('progress'),
    id,
    update: z.object({
      phase: z.string(),
      done: z.number().optional().catch(undefined),
      total: z.number().optional().catch(undefined),
      unit: z.enum(['bytes', 'records', 'percent']).optional(),
    }),
  }),
  z.object({
    type: z.literal('log'),
    level: z.enum(['debug', 'info', 'warn', 'error']),
    message: z.string(),
  }),
  z.object({
    type: z.literal('ask'),
    id,
    ask: id,
    name: shortText,
    given: z.array(z.unknown()).max(8),
  }),
  z.object({
    type: z.literal('askKey'),
    id,
    ask: id,
    request: z.object({ title: shortText, index: z.number() }),
  }),
  z.object({ type: z.literal('result'), id, value: z.unknown() }),
  z.object({ type: z.literal('error'), id, error: errorInfoSchema }),
]);

/** The table of operations changes only with a version's first two numbers. Below 0 if the server's is older. */
export function compareWithOwnVersion(version: string): number {
  return compareMinorVersions(version, VERSION);
}

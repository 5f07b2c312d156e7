import * as z from 'zod';
import { policySchema } from '../../core/config/policy';
import { encryptionSchema } from '../../core/config/schema';
import { inventorySchema } from '../../core/model/inventory';
import { manifestSchema } from '../../core/model/manifest';
import { CLUSTER_NAME_PATTERN } from '../../core/model/model';
import { parseReply } from '../../servers/errors';
import { errorInfoSchema } from '../../servers/protocol';
import type { ServerOperations } from '../../servers/serverOperations';
import { activitySchema } from '../../host/state/activityLines';
import type { MachineUpdate } from '../../runtime/watch/updates';
import { loadSystem } from '../../systems/catalog';
import { scheduleRecordSchema } from '../../core/model/scheduleRecord';

// The views of all machines share what is checked here. Any other bad reply fails only the command that has asked for it.

const text = z.string();
const texts = z.array(text);
/** A `Date` can't have a larger one. */
const time = z.number().min(-8e15).max(8e15);
const timeString = text.refine((value) => time.safeParse(Date.parse(value)).success);

const clusterPolicySchema = z
  .looseObject({
    copies: z.array(z.looseObject({ to: text })).optional(),
  })
  .refine(({ copies: _, ...policy }) => policySchema.safeParse(policy).success);

const clusterConfigSchema = z.looseObject({
  name: text.regex(CLUSTER_NAME_PATTERN),
  system: text,
  file: text,
  backupFolder: text,
  encryption: encryptionSchema,
  policy: clusterPolicySchema.optional(),
  connection: z.looseObject({}),
  off: z.array(z.looseObject({})).optional(),
});

function areAmounts(json: string): boolean {
  try {
    return inventorySchema.shape.stored.safeParse(JSON.parse(json)).success;
  } catch {
    return false;
  }
}

const fileSchema = z.looseObject({
  manifest: manifestSchema,
  amounts: text.refine(areAmounts).optional(),
  path: text,
  state: z.enum(['present', 'missing']),
  location: text.optional(),
});

const observedSchema = z.looseObject({
  runners: z.array(z.looseObject({ kind: text, host: text, at: time })).optional(),
  scheduleRecord: scheduleRecordSchema.optional().catch(undefined),
  lastScheduled: z.object({ moment: z.number(), at: z.number() }).optional(),
  existing: texts.optional(),
  failedWork: z.array(z.object({ work: text, text, next: text.optional() })).optional(),
  lowSpace: z.object({ freeBytes: z.number(), neededBytes: z.number() }).optional(),
});

const datedSchema = z.looseObject({ id: text, created: time });

/** Strict about its members, because they are copied into a cluster's entry. */
const factsSchema = z.object({
  vanished: z.array(datedSchema),
  acknowledged: z.array(datedSchema).optional(),
  unknown: z.array(
    z.object({
      what: z.enum(['backupFolder', 'manifest', 'import', 'location', 'copy', 'repository']),
      where: text,
      error: errorInfoSchema,
    }),
  ),
  undelivered: z.array(z.looseObject({})).optional(),
  observed: observedSchema.optional(),
  otherLines: z.array(z.object({ machine: text, backups: z.number() })).optional(),
  goneCopies: z.map(text, texts).optional(),
  sameDisk: texts.optional(),
  awaitsCopies: z.boolean(),
});

const updateSchema = z.discriminatedUnion('type', [
  z.object({ type: z.literal('started') }),
  z.object({
    type: z.literal('configuration'),
    clusters: z
      .array(clusterConfigSchema)
      .max(10_000)
      .refine((all) => new Set(all.map(({ name }) => name)).size === all.length),
    problems: z.array(
      z.object({
        cluster: text.optional(),
        message: text,
        file: text,
        offset: z.int().min(0),
        line: z.int().min(1),
      }),
    ),
    usesLastValid: z.boolean(),
    isFileMissing: z.literal(true).optional(),
  }),
  z.object({
    type: z.literal('backups'),
    cluster: text,
    changed: z.array(
      z.object({
        id: text,
        files: z.array(fileSchema).min(1),
        copyOnly: z.enum(['deleted', 'vanished']).optional(),
        isExport: z.literal(true).optional(),
      }),
    ),
    order: texts.optional(),
    facts: factsSchema.optional(),
  }),
  z.object({ type: z.literal('observed'), cluster: text, observed: observedSchema }),
  z.object({
    type: z.literal('activities'),
    now: time.optional(),
    changed: z.array(activitySchema),
    order: texts.optional(),
  }),
  z.object({ type: z.literal('warning'), text }),
]);

const waysOut = z.array(z.looseObject({ backup: text }));
const unfinishedSchema = z.array(
  z.looseObject({
    since: timeString,
    halfRestored: texts,
    unseen: texts.optional(),
    stopped: texts,
    finish: waysOut,
    back: waysOut,
  }),
);

const REPLIES: Partial<Record<keyof ServerOperations, z.ZodType>> = {
  status: z.looseObject({
    health: z.enum(['healthy', 'degraded', 'noLeader']),
    reason: text.optional(),
    version: text.optional(),
    leader: text.optional(),
    servers: z.array(z.looseObject({})),
    quorum: z.record(text, z.number()).optional(),
    storage: z.object({ bytes: z.number(), quota: z.number().optional() }).optional(),
    warnings: texts,
    unfinished: unfinishedSchema.optional(),
  }),
  unfinished: unfinishedSchema,
  listHosted: z.object({
    backups: z.array(
      z.looseObject({
        id: text,
        name: text,
        state: text,
        stateText: text,
        group: text.optional(),
        created: timeString.optional(),
        expires: timeString.optional(),
        halfRestored: texts.optional(),
        origin: z.enum(['manual', 'schedule', 'safety']).optional(),
        pushedOutAfter: z.number().optional(),
        scheduledAt: z.number().optional(),
        bytes: z.number().optional(),
      }),
    ),
    warnings: texts,
    groups: z.array(z.object({ id: text, description: text })).optional(),
    mainGroup: z
      .object({ id: text, schedule: text.optional(), error: errorInfoSchema.optional() })
      .optional(),
  }),
  policyBackups: z.array(datedSchema),
  findUnopened: z.object({ id: text, by: z.enum(['passphrase', 'privateKey']) }).optional(),
  contentsChanges: z.array(
    z.object({ added: z.number(), removed: z.number(), changed: z.number() }).optional(),
  ),
  readConfiguration: z.object({ text, modified: time.optional() }),
  lookUpSecret: z.object({ current: text.optional(), previous: texts }),
  activityLog: text,
};

/** @throws `server.badMessage` */
export function checkedReply(
  server: string,
  method: keyof ServerOperations,
  reply: unknown,
): unknown {
  return parseReply(server, REPLIES[method] ?? z.unknown(), reply);
}

/** @throws `server.badMessage` */
export async function checkedUpdate(server: string, sent: unknown): Promise<MachineUpdate> {
  const update = parseReply(server, updateSchema, sent) as MachineUpdate;
  for (const { system, connection } of update.type === 'configuration' ? update.clusters : [])
    parseReply(server, (await loadSystem(system))?.schema ?? z.never(), connection);
  return update;
}

import * as z from 'zod';

const text = z.string().max(8192);
const texts = z.array(text);
const conflictPolicy = z.enum(['skip', 'replace', 'rename', 'add']);

export const choicesSchema = z.object({
  only: z.array(z.object({ kind: text, name: text })).optional(),
  isExact: z.boolean().optional(),
  added: texts.optional(),
  /** Records of version 1.0 may have a path as `KIND:NAME`. */
  except: z.array(text.overwrite((path) => path.replace(/^([a-z]+):/, '$1/'))).optional(),
  conflict: conflictPolicy.optional(),
  conflicts: z.record(text, conflictPolicy).optional(),
  rename: z.record(text, text).optional(),
  accept: texts.optional(),
  answers: z.record(text, text).optional(),
  /** Without the file, so that whoever can edit a record can't choose what this machine reads. */
  patch: z.object({ fingerprint: text.optional() }).optional(),
});

const wayOutSchema = z.object({
  /** The ID of a backup, or the name of a file that is in no backup folder. */
  backup: text,
  /** The path or address that was read, if it is not in the backup folder. */
  path: text.optional(),
  choices: choicesSchema,
});
/** An ordinary restore that ends an unfinished one. */
export type WayOut = z.infer<typeof wayOutSchema> & {
  /** Set if the choices are in the details of this `RecordedRestore`, which the backup's secrets open. */
  recordId?: string;
  /** Set for a backup on the platform. */
  platform?: { group?: string };
};

const markSchema = z.object({
  /** As `ls` would print it for a backup of the target: `volume/node1/data`. */
  id: text,
  /** The files and folders in it that are written. Absent if all of it is. */
  paths: texts.optional(),
  /** A safety backup has its previous state. */
  isSaved: z.boolean().optional(),
  /** Nothing was written to it, and finishing keeps any files that it has. It may be empty, so its users wait. */
  isUnseen: z.boolean().optional(),
  /** Equal for places that are used together. */
  group: text.optional(),
  /** It is about one database of a server, or about a load that needs its server. So it keeps no program stopped. */
  letsUsersRun: z.boolean().optional(),
  /** For a dump that a running program loads: the places in which that program stores its data. */
  storedIn: texts.optional(),
});
/** Says that a place may have a mix of two states. It never says that its files are worthless. */
export type Mark = z.infer<typeof markSchema>;

const userSchema = z.object({
  /** Stable in the cluster: `service/shop_db`. */
  id: text,
  /** For people: `service shop_db`. */
  name: text,
  /** The places that it uses or is stopped for, also those that this restore does not write. */
  places: texts,
  /** What its cluster type needs to release it, such as the replicas before any restore held it. */
  state: z.record(text, z.union([text, z.number(), z.boolean(), z.null()])),
});
/** A container, service or workload that uses places. */
export type PlaceUser = z.infer<typeof userSchema>;

export const restoreRecordSchema = z.object({
  version: z.literal(1),
  id: z.string().regex(/^[0-9a-z]{26}$/),
  since: z.iso.datetime(),
  /** Without this, only the machine that ran the restore can tell whether it still runs. */
  hasEnded: z.boolean(),
  /** Those that may be held. */
  users: z.array(userSchema),
  marks: z.array(markSchema),
  /** The places that were written and are in use again, with the IDs of their changes. Finishing leaves them out. */
  completed: z.array(z.object({ id: text, change: text })),
  /** Each list is run in order. It has several restores if different ones were interrupted on the same place. */
  finish: z.array(wayOutSchema),
  back: z.array(wayOutSchema),
  /** Those of all attempts. If someone has used a half-restored place, a later one is the only backup of that work. */
  safetyBackups: texts.optional(),
  /** The places that the last attempt left marked only because they are used with others. Only for texts. */
  progress: z.object({ written: texts, notStarted: texts }).optional(),
});
/** What a restore has stopped and begun to write. It is stored in the cluster, so that every machine finds it. */
export type RestoreRecord = z.infer<typeof restoreRecordSchema>;

/** A record as callers show it. */
export interface UnfinishedRestore {
  since: string;
  halfRestored: string[];
  /** The places that are filled only if they turn out to be empty. Absent if there are none. */
  unseen?: string[];
  /** Set if it is known from the backup folder's record, instead of marks in the cluster. `objects` counts all that it writes. */
  record?: { id: string; backup: string; objects?: number };
  /** Some of `halfRestored`. */
  progress?: RestoreRecord['progress'];
  stopped: string[];
  /** Another machine began it, and may still be running it. */
  mayBeRunning: boolean;
  finish: WayOut[];
  /** Empty if no safety backup has the previous state. */
  back: WayOut[];
}

type Marked = readonly Pick<RestoreRecord, 'marks'>[];

/** The places that may have a mix of two states. */
export function markedPlaces(records: Marked): Set<string> {
  const marks = records.flatMap((record) => record.marks);
  return new Set(marks.flatMap(({ id, storedIn = [] }) => [id, ...storedIn]));
}

/** The places whose only marks have `isUnseen`. */
export function unseenPlaces(records: Marked): Set<string> {
  const marks = records.flatMap((record) => record.marks);
  const unseen = new Set(marks.map(({ id }) => id));
  for (const { id, isUnseen } of marks) if (!isUnseen) unseen.delete(id);
  return unseen;
}

/** The marked places on which no program may start. */
export function blockedPlaces(records: Marked): Set<string> {
  const marks = records.flatMap((record) => record.marks);
  return new Set(marks.flatMap(({ id, letsUsersRun }) => (letsUsersRun ? [] : id)));
}

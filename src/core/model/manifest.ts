import * as z from 'zod';
import { adviceSchema } from '../adviceSchema';
import { copyLockSchema } from './copyLock';
import { MANIFEST_VERSIONS } from './formatVersions';
import { incrementalDataSchema } from './incrementalData';
import { maskSharePasswords } from '../util/redact';
import { inventorySchema } from './inventory';
import { machineIdentitySchema } from './machineIdentity';

const isoTime = z.iso.datetime({ offset: true });
const sha256 = z.string().regex(/^[0-9a-f]{64}$/);
/** Text from a cluster. It is masked on reading, because earlier versions stored the passwords of shares in it. */
const maskedText = z.string().overwrite(maskSharePasswords);

/** The result and the time of a verification. */
export const verificationSchema = z.object({
  at: isoTime,
  /** The version of this program that verified the backup. */
  by: z.string(),
  result: z.enum(['ok', 'damaged']),
  /** `stored`: the backup could not be decrypted, so only the checksum and size of the stored file were compared. */
  of: z.enum(['stored']).optional(),
  /** For an incremental backup: all its data was read at this time or later. Without it, only its file was read. */
  dataRead: isoTime.optional(),
  /** For `damaged`: the error's code and message. */
  code: z.string().optional(),
  message: maskedText.optional(),
  /** For `ok`: what that version did not understand in the backup, so that it could not list its objects. */
  notUnderstood: z.string().optional(),
});

/** The result and the duration of a restore rehearsal. */
const rehearsalSchema = verificationSchema
  .omit({ of: true, dataRead: true, notUnderstood: true })
  .extend({
    seconds: z.number().nonnegative().optional(),
    /** How many objects were restored and compared, by kind. */
    restored: z.record(z.string(), z.number()).optional(),
    /** Nothing could be read after the restore. `message` says what was not proved. */
    partial: z.boolean().optional(),
    /** The database servers that were started, by their containers or workloads. `seconds` is the time until each was ready. */
    databases: z
      .array(
        z.object({ name: z.string(), seconds: z.number(), tables: z.number(), rows: z.number() }),
      )
      .optional(),
  });

const restoreNeedSchema = z.object({
  /** Also the code of its line in a plan. */
  code: z.string(),
  /** A noun phrase: `The key service "transit"`. Manifests are not encrypted, so it contains no secret. */
  title: z.string(),
  /** Why it is needed, and what to do. */
  detail: z.string(),
});

const backupId = z.string().regex(/^[0-9A-HJKMNP-TV-Z]{26}$/);

const fileName = z.string().regex(/^[^/\\]+$/);

const encryptionSchema = z.object({
  kind: z.enum(['none', 'passphrase', 'openpgp']),
  /** Key ids of the recipients, 16 hex digits each. */
  keyIds: z.array(z.string()).optional(),
});

export const manifestSchema = z.object({
  /** Each new version of a format has one. Ask `featuresOf` what it means. */
  version: z.literal(MANIFEST_VERSIONS),
  /** ULID. */
  id: backupId,
  /** The IDs of the files that this one replaced when the backup was re-encrypted or renamed. */
  previousIds: z.array(backupId).optional(),
  cluster: z.string(),
  /** Who has made the backup. Absent in imports, and in backups of earlier versions. */
  machine: machineIdentitySchema.optional().catch(undefined),
  system: z.object({ kind: z.string(), version: z.string().optional() }),
  /** Id of the snapshot format, e.g. `consul`. */
  format: z.string(),
  /** The name of the backup's file next to this manifest; never a path. */
  file: fileName,
  mode: z.string().optional(),
  label: z.string().optional(),
  /** Where the backup was made, in the system's own terms, for a later restore to compare. Contains no secrets. */
  source: z.record(z.string(), z.string()).optional(),
  /** The parts and objects that were chosen, if any. */
  scope: z
    .object({
      parts: z.array(z.string()).optional(),
      only: z.array(z.object({ kind: z.string(), name: z.string() })).optional(),
      /** The chosen parts include all default parts. */
      whole: z.boolean().optional(),
    })
    .optional(),
  origin: z.object({
    kind: z.enum(['manual', 'schedule', 'safety', 'adopted']),
    schedule: z.string().optional(),
  }),
  /** When the backup started. For an imported file, the time stated in the snapshot. */
  created: isoTime,
  finished: isoTime,
  /** Bytes on disk. */
  bytes: z.number().int().nonnegative(),
  sha256: z.object({
    /** Of the bytes on disk. */
    stored: sha256,
    /** Of the plain content. Unknown for an imported file that could not be decrypted. */
    content: sha256.optional(),
  }),
  encryption: encryptionSchema,
  /** The snapshot's own identity; what is in it depends on the format. */
  snapshot: z
    .object({
      id: z.string().optional(),
      index: z.number().optional(),
      term: z.number().optional(),
      formatVersion: z.number().optional(),
      /** The time the snapshot itself states. */
      time: isoTime.optional(),
      /** Bytes of content once unpacked. */
      size: z.number().optional(),
    })
    .optional(),
  /** How many of each record type, by the format's own names. */
  counts: z.record(z.string(), z.number()).optional(),
  /** Permanent warnings about this backup, e.g. how stale the response was. */
  notes: z.array(maskedText).optional(),
  /**
   * Objects that were requested and should have been readable, but are missing: `volume/node1/data`. They make the
   * backup incomplete. `notes` has the reasons, also for versions that don't know this field.
   */
  incomplete: z.array(z.string()).min(1).optional(),
  /**
   * What backups lack until the user repairs or excludes it, one item for each cause. That can last for months, so the
   * backup counts as complete, but the verdict is "at risk".
   */
  gaps: z
    .array(
      z.object({
        cause: z.string(),
        label: z.string(),
        text: z.string(),
        next: z.string(),
        advice: adviceSchema,
        /** The places that it is about, if it has any. */
        ids: z.array(z.string()).min(1).optional(),
      }),
    )
    .min(1)
    .optional(),
  /**
   * For a consistent backup: objects that were read while something may have written to them, e.g. `volume/node1/data`.
   * The backup is still complete. `notes` has the reasons.
   */
  readLive: z.array(z.string()).min(1).optional(),
  /**
   * The folders and files that the cluster mounts from its machines, except skipped and excluded ones. A folder with
   * `undecided` is not in the backup, because it is outside of its project or is large, and the user has not decided.
   */
  folders: z
    .array(
      z.object({
        node: z.string(),
        path: z.string(),
        /** `outside` or `large`. Later versions may have other reasons. */
        undecided: z.string().optional(),
        isFile: z.boolean().optional(),
        /** Later backups need these two if nothing mounts the folder. */
        project: z.string().optional(),
        /** The paths of the secrets inside it, which its content lacks. */
        secrets: z.array(z.string()).optional(),
      }),
    )
    .min(1)
    .optional(),
  /** Which paths the backup would contain, if the configuration or a gap limits them: see `CoverageRule`. */
  coverage: z
    .array(
      z.object({
        prefix: z.string(),
        depth: z.number(),
        patterns: z.array(z.string()).readonly().optional(),
        isCovered: z.boolean(),
      }),
    )
    .optional(),
  /** What the cluster had. Absent in safety backups, imports, backups of single objects, and for types without places. */
  inventory: inventorySchema.optional(),
  /** What a complete restore needs besides the backup. */
  needs: z.array(restoreNeedSchema).min(1).optional(),
  /** The IDs of the complete dumps of databases. The names of their tables are only in the backup's file. */
  databases: z.array(z.string()).min(1).optional(),
  /** The snapshots that contain the data of an incremental backup. */
  incremental: incrementalDataSchema.optional(),
  verification: verificationSchema.optional(),
  /** The result of the last restore rehearsal. */
  drill: rehearsalSchema.optional(),
  /** The copies: the address of each, when it was made, and when it was last verified. */
  copies: z
    .array(
      z.object({
        at: z.string(),
        made: isoTime,
        checked: isoTime.optional(),
        /** How the copy was verified when it was made, as in `CopyCheck`. Later versions may have other ways. */
        verified: z.enum(['checksum', 'readBack', 'requests']).optional().catch(undefined),
        /** The lock of the copy and its manifest, as the location has reported it. */
        locked: copyLockSchema.optional().catch(undefined),
        /** The copy of an unencrypted file was encrypted on its way, so its manifest differs in these fields. */
        encrypted: z
          .object({
            id: backupId,
            file: fileName,
            bytes: z.number().int().nonnegative(),
            sha256: z.object({ stored: sha256, content: sha256.optional() }),
            encryption: encryptionSchema,
          })
          .optional(),
        /** The backup's pin was sent to the copy. */
        pin: z.boolean().optional(),
        /** Since when and why the copy can't be read. It exists, but may or may not be intact. */
        unreadable: z.object({ at: isoTime, code: z.string(), message: z.string() }).optional(),
        /** A reader found the copy with this ID damaged. It stays until the copy is made again or passes verification. */
        damaged: z
          .object({ id: backupId, at: isoTime, code: z.string(), message: maskedText })
          .optional(),
      }),
    )
    .optional(),
  /** In a copy's manifest: the ID of the source backup folder. */
  vault: z.string().optional(),
  /** In a copy's manifest: when that backup folder has added the cluster from a location. */
  takenOver: z.iso.datetime().optional(),
  /** In a copy's manifest: the writers whose cluster that backup folder has recovered, see `writerOf`. */
  continues: z.array(z.string()).optional(),
  /** A pinned backup is never pruned. */
  pin: z.boolean().optional(),
  /** When the backup was last restored. */
  restored: isoTime.optional(),
  /** In a safety backup: how its restore is reverted. JSON in base64, encrypted like the backup. */
  revert: z.string().optional(),
  /** The clusters with an unfinished restore that needs this backup, to finish or to go back. It is not pruned. */
  neededBy: z.array(z.string()).min(1).optional(),
  /** The places, or `SOME_OBJECTS`, that were read during an unfinished restore, and may be a mix of two states. */
  halfRestored: z.array(z.string()).min(1).optional(),
});

export type Manifest = z.infer<typeof manifestSchema>;
export type Verification = z.infer<typeof verificationSchema>;
export type Rehearsal = z.infer<typeof rehearsalSchema>;
export type StartedDatabase = NonNullable<Rehearsal['databases']>[number];

/** Returns the manifest's field for the dumps of a report. */
export function listedDatabases(dumps: object = {}): Pick<Manifest, 'databases'> {
  const databases = Object.keys(dumps);
  return databases.length === 0 ? {} : { databases };
}

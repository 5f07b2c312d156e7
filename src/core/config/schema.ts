import * as z from 'zod';
import { defined } from '../util/defined';
import { parseCopyAddress } from '../copies/copyAddress';
import { lockSettingSchema } from '../model/copyLock';
import { CLUSTER_NAME_PATTERN } from '../model/model';
import type { SystemDefinition } from '../ports';
import { folderProblem } from './folderProblem';
import { interval } from './intervalField';
import { EARLIER_FIELDS } from './liftConfig';
import { policySchema, size } from './policy';
import { secretReferenceSchema } from './secrets';

/** How backups of a cluster are encrypted before they reach the disk. */
export const encryptionSchema = z
  .union(
    [
      z
        .literal('none')
        .describe('Not encrypted: anyone who can read the file can read the secrets in it.'),
      z.strictObject({
        passphrase: secretReferenceSchema.describe(
          'Passphrase to open the backups, also with `gpg --decrypt`. Keep a copy in a safe place: without it, nobody can open the backups.',
        ),
      }),
      z.strictObject({
        publicKeys: z
          .array(z.string().min(1))
          .min(1)
          .describe(
            'Files with OpenPGP public keys, armoured or binary. Each recipient can open the backups.',
          ),
        privateKeyFile: z
          .string()
          .min(1)
          .optional()
          .describe(
            'File with the private key. It is needed to view, verify and restore backups, but not to make them. Store it on another machine if possible.',
          ),
        privateKeyPassphrase: secretReferenceSchema
          .optional()
          .describe('Passphrase of the private key.'),
      }),
    ],
    'Write "none", {"passphrase": {"secret": "name"}} or {"publicKeys": ["file.asc"]}',
  )
  .meta({
    description: 'How backups are encrypted before they are stored.',
    // Without snippets, the editor completes only "none" and an empty object.
    defaultSnippets: [
      {
        label: 'Passphrase',
        description: 'You enter it once, and VS Code stores it.',
        body: { passphrase: { secret: '${1:backups}' } },
      },
      {
        label: 'Passphrase from an environment variable',
        body: { passphrase: { env: '${1:BACKUP_PASSPHRASE}' } },
      },
      {
        label: 'OpenPGP public keys',
        description: 'Only the owners of the private keys can open the backups.',
        body: { publicKeys: ['${1:./keys/public.asc}'] },
      },
    ],
  });

export type EncryptionConfig = z.infer<typeof encryptionSchema>;

const backupFolder = z
  .string()
  .min(1)
  .superRefine((text, context) => {
    const message = folderProblem(text);
    if (message !== undefined) context.addIssue({ code: 'custom', message });
  })
  .describe(
    'Folder for the backups, on this machine or a mounted share. It can be relative to this file, and "~" is the home folder. ' +
      'Default: your user data folder.',
  )
  .optional();

const address = z
  .string()
  .min(1)
  .superRefine((text, context) => {
    const read = parseCopyAddress(text);
    const folder =
      typeof read === 'object' && read.kind === 'folder' ? folderProblem(text) : undefined;
    const message = typeof read === 'string' ? read : folder;
    if (message !== undefined) context.addIssue({ code: 'custom', message });
  })
  .describe('s3://BUCKET/PREFIX, rclone:REMOTE:PATH or a folder. Do not put secrets into it.');

/** The copy locations. */
export const copiesSchema = z
  .array(
    z.union(
      [
        address,
        z
          .strictObject({
            to: address,
            downloadLimit: size
              .optional()
              .describe(
                'Replaces "downloadLimit" of the policy’s "verify" for this location. With "0", its copies are not verified.',
              ),
            keep: policySchema
              .pick({
                schedules: true,
                keepManual: true,
                manualCount: true,
                maxBackups: true,
                timeZone: true,
              })
              .optional()
              .describe(
                'How long copies are kept at this location. Backups younger than its shortest interval are also kept as in the backup folder. Default: as long as in the backup folder.',
              ),
            lock: lockSettingSchema.optional(),
            readOnly: z
              .boolean()
              .optional()
              .describe(
                'Restores from this location, but makes, replaces and deletes no copy there. A test of a recovery sets it.',
              ),
          })
          .superRefine(({ to, lock }, context) => {
            const read = parseCopyAddress(to);
            if (lock === undefined || typeof read === 'string' || read.kind === 's3') return;
            const message = `Only a bucket with Object Lock can lock copies: whoever may write to ${read.kind === 'folder' ? 'a folder' : 'an rclone remote'} can also overwrite them. Use an s3:// address, or remove "lock"`;
            context.addIssue({ code: 'custom', path: ['lock'], message });
          }),
      ],
      'Write an address, "s3://BUCKET/PREFIX", or {"to": "s3://BUCKET/PREFIX", "keep": {"schedules": […]}}',
    ),
  )
  .describe('Locations to which each backup is copied after it is stored in the backup folder.');

const copies = copiesSchema.optional();

/** @param host the schema of `host`, if the cluster type can be rehearsed on another machine */
function rehearsalConfigSchema(host: SystemDefinition['rehearsalHostSchema']) {
  return z
    .strictObject({
      every: interval.describe(
        'A number and a unit: 2w, 1M. You are notified immediately if a rehearsal fails.',
      ),
      ...defined({ host }),
    })
    .optional()
    .describe(
      'How often to rehearse a restore: the newest backup is restored into a temporary system and compared. Default: never.',
    );
}

function policyField(host: SystemDefinition['rehearsalHostSchema'], description: string) {
  const rehearse = rehearsalConfigSchema(host);
  return policySchema.extend({ rehearse }).optional().describe(description);
}

/** The schema of a cluster's entry. */
export function clusterSchema(system: SystemDefinition): z.ZodObject {
  const schema = clusterSchemas.get(system) ?? buildClusterSchema(system);
  clusterSchemas.set(system, schema);
  return schema;
}

/** zod compiles a schema at its first use, which takes far longer than parsing an entry. */
const clusterSchemas = new WeakMap<SystemDefinition, z.ZodObject>();

function buildClusterSchema(system: SystemDefinition): z.ZodObject {
  return z.strictObject({
    system: z.literal(system.id).describe(system.title),
    ...system.schema.shape,
    backupFolder,
    copies,
    encryption: encryptionSchema.optional(),
    policy: policyField(system.rehearsalHostSchema, policySchema.description ?? ''),
  });
}

/** The settings of `cluster-backup.jsonc` that apply to all clusters. */
export function defaultsSchema(systems: readonly SystemDefinition[]) {
  return z.strictObject({
    $schema: z.string().optional(),
    backupFolder,
    encryption: encryptionSchema
      .optional()
      .describe(
        'How backups are encrypted, unless a cluster has its own setting. Without any, backups are not encrypted, and are not copied to a bucket or remote.',
      ),
    copies: copies.describe(
      'Locations to which backups are copied, unless a cluster has its own setting. Default: none.',
    ),
    policy: policyField(
      systems.find(({ rehearsalHostSchema }) => rehearsalHostSchema)?.rehearsalHostSchema,
      'Schedules, retention, verification and notifications for all clusters. A cluster can override each field.',
    ),
  });
}

/** The whole of `cluster-backup.jsonc`. */
export function configFileSchema(systems: readonly SystemDefinition[]) {
  const entries = systems.map((system) => clusterSchema(system)) as [z.ZodObject];
  return z.strictObject({
    ...defaultsSchema(systems).shape,
    clusters: z
      .record(z.string().regex(CLUSTER_NAME_PATTERN), z.discriminatedUnion('system', entries))
      .optional()
      .describe(
        'The clusters, by name. A name has up to 63 letters, digits, "_" and "-", and starts with a letter or digit. It is also the name of the subfolder of the backup folder.',
      ),
  });
}

/** The JSON schema behind completion and validation in the editor. */
export function configJsonSchema(systems: readonly SystemDefinition[]): string {
  const schema = z.toJSONSchema(configFileSchema(systems), {
    io: 'input',
    target: 'draft-7',
    // The editor neither suggests nor marks the fields that `liftConfig` renames.
    override: ({ jsonSchema }) => {
      if (jsonSchema.properties?.['backupFolder'] !== undefined)
        jsonSchema.patternProperties = { [`^(${EARLIER_FIELDS.join('|')})$`]: {} };
    },
  });
  return `${JSON.stringify({ title: 'Cluster Backup', ...schema, allowComments: true, allowTrailingCommas: true }, null, 2)}\n`;
}

import * as z from 'zod';

/** The name of a dump whose label has no name. */
export const DEFAULT_DUMP_NAME = 'dump';

export const NAME_RULE =
  'A name has up to 63 letters, digits, "_", "." and "-", and starts with a letter or digit';
export const dumpNameSchema = z.string().regex(/^[A-Za-z0-9][A-Za-z0-9_.-]{0,62}$/, NAME_RULE);

/** The field `dumps` in a cluster's configuration. */
export const dumpsField = z
  .array(
    z.strictObject({
      service: z
        .string()
        .min(1)
        .describe(
          'Name of the service or container, e.g. "shop_db". For a Compose project: "db" or "shop/db".',
        ),
      name: dumpNameSchema
        .optional()
        .describe(`Name of the dump. Default: "${DEFAULT_DUMP_NAME}".`),
      command: z
        .string()
        .min(1)
        .describe(
          'Runs with "sh -c" in a running task of the service; what it prints is the dump. Example: "pg_dumpall -U postgres".',
        ),
      load: z
        .string()
        .min(1)
        .optional()
        .describe(
          'Reads the dump from its standard input. Example: "psql -U postgres -v ON_ERROR_STOP=1".',
        ),
    }),
  )
  .max(1000)
  .optional()
  .describe(
    'Dumps of databases that each backup contains. Instead, a service can have the labels `cluster-backup.dump` and ' +
      '`cluster-backup.load` with the same commands.',
  );
export type ConfiguredDumps = NonNullable<z.infer<typeof dumpsField>>;

import * as z from 'zod';

const serverSettingsSchema = z.strictObject({
  dump: z.boolean().optional().describe('With false, no command runs in its container.'),
  filesOnly: z.boolean().optional().describe('With true, backups have its files, but no dump.'),
  user: z.string().min(1).optional().describe('A user who may read everything.'),
  passwordVariable: z
    .string()
    .regex(/^[A-Za-z_]\w*$/, 'must be the name of a variable')
    .optional()
    .describe("The variable of the container that has this user's password."),
  passwordFile: z
    .string()
    .regex(/^\//, 'Use an absolute path')
    .optional()
    .describe("The file in the container that has this user's password."),
  query: z
    .string()
    .min(1)
    .optional()
    .describe('A rehearsal fails if this query fails, or returns nothing, 0 or false.'),
  database: z
    .string()
    .min(1)
    .optional()
    .describe('The database for the query. Default: the largest.'),
});

/** The field `databases` in a cluster's configuration. */
export const databasesField = z
  .union([z.boolean(), z.record(z.string(), serverSettingsSchema)])
  .default(true)
  .describe(
    'Unless it is false, each backup finds the databases in running containers, reads their files safely, and dumps them. An object has ' +
      'settings by the name of a container, service or workload: "shop-db-1", "shop/db".',
  );

/** The field `pause` in a cluster's configuration. */
export const pauseField = z
  .boolean()
  .default(true)
  .describe(
    'Unless it is false, a backup may briefly pause the writes of databases such as MySQL, to read their files safely. ' +
      'On Docker, it also pauses containers whose files are rewritten while they are read.',
  );

export type DatabasesField = z.input<typeof databasesField>;
export type ServerSettings = z.infer<typeof serverSettingsSchema>;

/** Returns undefined if the databases of a container with these names are not dumped. */
export function serverSettingsOf(
  field: DatabasesField,
  names: readonly string[],
): ServerSettings | undefined {
  if (!field) return undefined;
  const name = names.find((one) => field !== true && Object.hasOwn(field, one));
  const settings = field === true || name === undefined ? {} : (field[name] ?? {});
  return settings.dump === false ? undefined : settings;
}

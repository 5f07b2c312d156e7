import * as z from 'zod';

// Responses of the API, parsed leniently: only the fields that we need are required, and null counts as missing. Based
// on the vendor's OpenAPI description (openapispec-upsun.json). It lacks `_links` and `_embedded`, but the vendor's
// command line relies on them.

/** A field that may be missing, or null. */
export const maybe = <T extends z.ZodType>(schema: T) =>
  schema.nullish().transform((v) => v ?? undefined);
const text = maybe(z.string());
const flag = maybe(z.boolean());
const count = maybe(z.number());

/** A link may be only a path. */
const linkSchema = z.looseObject({
  href: z.string().refine((href) => URL.canParse(href, 'https://link.invalid')),
});
/** Invalid links are dropped, because links only show which operations are allowed. */
const linksSchema = z
  .record(z.string(), z.unknown())
  .nullish()
  .transform((links) => {
    const read = Object.entries(links ?? {}).flatMap(([name, link]) => {
      const parsed = linkSchema.safeParse(link);
      return parsed.success ? [[name, parsed.data.href] as const] : [];
    });
    return Object.fromEntries(read);
  });

export const tokenSchema = z.looseObject({
  access_token: z.string().min(1),
  /** Seconds. */
  expires_in: count,
});

export const projectSchema = z.looseObject({
  id: z.string(),
  title: text,
  region: text,
  default_branch: text,
  organization: text,
  timezone: text,
  status: maybe(z.looseObject({ code: text, message: text })).catch(undefined),
  subscription: maybe(z.looseObject({ suspended: flag })).catch(undefined),
});
export type Project = z.infer<typeof projectSchema>;

export const capabilitiesSchema = z.looseObject({
  data_retention: maybe(z.looseObject({ enabled: flag })),
});
export type ProjectCapabilities = z.infer<typeof capabilitiesSchema>;

export const environmentSchema = z.looseObject({
  id: z.string(),
  name: text,
  title: text,
  type: text,
  status: text,
  parent: text,
  is_main: flag,
  is_dirty: flag,
  has_remote: flag,
  enable_smtp: flag,
  last_backup_at: text,
  head_commit: text,
  _links: linksSchema,
});
export type Environment = z.infer<typeof environmentSchema>;
export const environmentsSchema = z.array(environmentSchema);

export const backupSchema = z.looseObject({
  id: z.string(),
  created_at: text,
  updated_at: text,
  expires_at: text,
  attributes: maybe(z.record(z.string(), z.unknown())),
  status: text,
  index: count,
  commit_id: text,
  environment: text,
  safe: flag,
  restorable: flag,
  automated: flag,
  size_of_volumes: count,
  size_used: count,
  deployment: text,
  _links: linksSchema,
});
export type UpsunBackup = z.infer<typeof backupSchema>;
export const backupsSchema = z.array(backupSchema);

export const activitySchema = z.looseObject({
  id: z.string(),
  type: z.string().catch(''),
  state: z.string().catch(''),
  result: text,
  failure_reason: text,
  completion_percent: count,
  created_at: text,
  started_at: text,
  completed_at: text,
  environments: maybe(z.array(z.string())),
  text,
  payload: maybe(z.looseObject({ backup_name: z.string().optional().catch(undefined) })).catch(
    undefined,
  ),
  _links: linksSchema,
});
export type UpsunActivity = z.infer<typeof activitySchema>;
export const activitiesSchema = z.array(activitySchema);

/** The response to any command. It means that the request was accepted, not that it succeeded. */
export const acceptedSchema = z.looseObject({
  _embedded: maybe(z.looseObject({ activities: maybe(activitiesSchema) })),
});

/** The project settings that we use: the limits for backups, and whether resources can be configured. */
export const projectSettingsSchema = z.looseObject({
  /** Resources can be set for each app and service, so the restore's question about them applies (upsun/cli). */
  sizing_api_enabled: z.boolean().optional().catch(undefined),
  data_retention: maybe(
    z.record(
      z.string(),
      z.looseObject({
        max_backups: count,
        default_config: maybe(z.looseObject({ manual_count: count })),
      }),
    ),
  ),
});
export type ProjectSettings = z.infer<typeof projectSettingsSchema>;

/** A line of an activity's log: some text, or the seal that ends it. */
export const logLineSchema = z.looseObject({
  _id: z.union([z.string(), z.number()]).optional(),
  seal: z.boolean().optional(),
  data: z.looseObject({ message: z.string().optional() }).optional(),
});

export const meSchema = z.looseObject({ id: z.string() });
export const organisationsSchema = z.looseObject({
  items: z.array(z.looseObject({ id: z.string(), name: text, label: text })),
  _links: linksSchema,
});
export const organisationProjectsSchema = z.looseObject({
  items: z.array(z.looseObject({ id: z.string(), title: text, region: text, status: text })),
  _links: linksSchema,
});
export const accessSchema = z.looseObject({
  items: z.array(z.looseObject({ resource_id: z.string(), organization_id: text })),
  _links: linksSchema,
});
export const referencesSchema = z.record(
  z.string(),
  z.looseObject({ id: z.string(), title: text, region: text }).nullable(),
);

export const certificateSchema = z.object({ certificate: z.string().min(1) });

export const variablesSchema = z.array(
  z.looseObject({ name: z.string(), value: text, inherited: flag, created_at: text }),
);
export type ApiVariable = z.infer<typeof variablesSchema>[number];

const byName = <T extends z.ZodType>(schema: T) =>
  z
    .record(z.string(), schema)
    .nullish()
    .transform((all) => all ?? {});
const containerSchema = z.object({
  instance_count: count,
  crons: byName(z.unknown()),
  mounts: byName(z.object({ source: text, source_path: text, service: text })),
});
/** Each type of service has its own configuration. These fields are those of databases. */
const configurationSchema = z.object({
  schemas: maybe(z.array(z.string())),
  databases: maybe(z.array(z.string())),
  endpoints: byName(z.object({ privileges: maybe(z.record(z.string(), z.string())) })),
});
export const deploymentSchema = z.object({
  webapps: z.record(z.string(), containerSchema),
  workers: byName(containerSchema),
  services: byName(
    z.object({
      type: z.string(),
      disk: count,
      configuration: maybe(configurationSchema).catch(undefined),
    }),
  ),
});
export type Deployment = z.infer<typeof deploymentSchema>;

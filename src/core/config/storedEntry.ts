import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import type { SystemDefinition } from '../ports';
import { defined } from '../util/defined';
import { MASK, maskSharePasswords } from '../util/redact';
import { liftConfig } from './liftConfig';
import { withSetting } from './offInEntry';
import type { ClusterConfig } from './parse';

/** The name of the encrypted file in a cluster's folder. */
export const CONFIGURATION_FILE = '.configuration';
/** Its name at a location that also has the copies of another backup folder. */
export const configurationFileOf = (folderId: string): string =>
  `${CONFIGURATION_FILE}-${folderId}`;
export const MAX_CONFIGURATION_BYTES = 1 << 20;

/** A cluster's settings as they are stored with its backups. `entry` is not validated, because it may be hostile. */
export const storedConfigurationSchema = z.object({
  version: z.literal(1),
  written: z.iso.datetime(),
  /** The ID of the backup folder. */
  vault: z.string().optional(),
  entry: z.record(z.string(), z.unknown()).transform(liftConfig),
});
export type StoredConfiguration = z.infer<typeof storedConfigurationSchema>;

/** Returns a cluster's entry with all that it inherits, and without any text that may be a secret. */
export function storedEntryOf(
  config: ClusterConfig,
  system: SystemDefinition,
): Record<string, unknown> {
  const { copies, ...policy } = config.policy ?? {};
  const isDefault = ([field, value]: [string, unknown]) =>
    isDeepStrictEqual(z.safeParse(system.schema.shape[field] as z.ZodType, undefined).data, value);
  const entry = {
    system: config.system,
    ...Object.fromEntries(Object.entries(config.connection).filter((one) => !isDefault(one))),
    ...(config.isDefaultBackupFolder !== true && { backupFolder: config.backupFolder }),
    encryption: config.encryption,
    ...defined({ copies }),
    ...(Object.keys(policy).length > 0 && { policy }),
  };
  // Those that are off are stored too, so that a second recovery still lists them.
  return withoutSecrets((config.off ?? []).reduce<unknown>(withSetting, entry) as object);
}

function withoutSecrets(object: object): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(object).map(([field, value]) => [field, maskField(field, value)]),
  );
}

function maskField(field: string, value: unknown): unknown {
  if (Array.isArray(value)) {
    return field === 'command'
      ? maskWords(value.map(String))
      : value.map((item) => maskField(field, item));
  }
  if (typeof value === 'object' && value !== null) return withoutSecrets(value);
  if (typeof value !== 'string') return value;
  if (field === 'command' || field === 'load')
    return maskWords(value.match(SHELL_WORD) ?? []).join(' ');
  // For most services, the path is the secret.
  if (field === 'webhook' || field === 'heartbeat')
    return URL.canParse(value) ? `${new URL(value).origin}/${MASK}` : MASK;
  return addressWithoutSecrets(value);
}

/** Removes the logins of URLs, and the settings in the name of an rclone remote, which may be its keys. */
function addressWithoutSecrets(text: string): string {
  return maskSharePasswords(
    text
      .replace(/^(rclone:[^:,]*),(?:"[^"]*"|'[^']*'|[^:])*/i, `$1,${MASK}`)
      .replace(/^(https?:\/\/)[^/]*@/i, '$1'),
  );
}

const SHELL_WORD = /(?:\\[^]|"(?:\\[^]|[^"\\])*"?|'[^']*'?|[^\s"'\\])+/g;
/** What comes before a value: `--password=`, `-p`, `PGPASSWORD=`. An option without a value is all of it. */
const OPTION = /^(?:--[a-z][a-z-]*(?:=|$)|-[A-Za-z]|[A-Z_]+=)/;
const VARIABLE_OR_OPERATOR = /^(?:"?\$\{?[A-Z_]+\}?"?|\||&&|)$/;

/** Any argument can be a password, so only the program, the names of options and variables are kept. */
function maskWords(words: readonly string[]): string[] {
  return words.map((word, at) => {
    if (at === 0 && /^[\w./\\:-]+$/.test(word)) return word;
    const [option = ''] = OPTION.exec(word) ?? [];
    return VARIABLE_OR_OPERATOR.test(word.slice(option.length)) ? word : option + MASK;
  });
}

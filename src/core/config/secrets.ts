import * as z from 'zod';
import { defined } from '../util/defined';
import { NOT_TEXT, skimText } from '../util/textEncoding';
import type { PassphraseRule } from '../ports';

/** A secret that a cluster needs, and where it comes from. */
export interface SecretNeed {
  /** E.g. `token`, `encryption.passphrase`. */
  field: string;
  reference: SecretReference;
  /** What the secret may be used for: the address it is sent to, or `encryption`. */
  binding: string;
  /** The configuration file that has the reference. */
  file: string | undefined;
  /** For prompts: "ACL token of cluster prod at https://…". */
  title: string;
  /** For a passphrase: the cluster whose backups the correct passphrase opens, and the locations of their copies. */
  opens?: { backupFolder: string; cluster: string; locations?: string[] };
  /** For a passphrase: the rule of the cluster type. */
  rule?: PassphraseRule;
}

/** The lists of hooks that a policy may have. */
export const HOOK_LISTS = ['before', 'after', 'notices'] as const;

/** Returns the names of all environment variables that the entries refer to, at any depth. */
export function referencedVariables(entries: unknown): Set<string> {
  const found = new Set<string>();
  const visit = (value: unknown): void => {
    if (typeof value !== 'object' || value === null) return;
    const reference = secretReferenceSchema.safeParse(value);
    if (reference.success && 'env' in reference.data) {
      found.add(reference.data.env).add(previousValuesVariable(reference.data.env));
    } else Object.values(value).forEach(visit);
  };
  visit(entries);
  return found;
}

/** A passphrase is never sent anywhere. This binding prevents its use as a token. */
export const ENCRYPTION_BINDING = 'encryption';

/** The secret is the address itself. */
export const WEBHOOK_BINDING = 'webhook';

export interface SecretLookup {
  /** Returns undefined if the secret is not stored and the user did not enter it. */
  (need: SecretNeed): Promise<string | undefined>;
  /** Returns the previous passphrases, which still open old backups. Never prompts. */
  previous?(need: SecretNeed): Promise<string[]>;
}

/** Where a secret comes from. The configuration file never contains the secret itself. */
export const secretReferenceSchema = z
  .union(
    [
      z.strictObject({
        env: z
          .string()
          .min(1)
          .superRefine((text, context) => {
            const [, name] = /^(?:\$\{?|%)(\w+)[}%]?$/.exec(text) ?? [];
            if (name === undefined) return;
            const message = `Write only the name of the variable: "${name}"`;
            context.addIssue({ code: 'custom', message });
          })
          .describe('Name of an environment variable.'),
      }),
      z.strictObject({
        secret: z
          .string()
          .regex(/^[A-Za-z0-9_.-]{1,64}$/, 'A name has up to 64 letters, digits, "_", "." and "-"')
          .describe(
            'Name of a stored secret. The editor asks for it once and keeps it in its secret storage; ' +
              'the command line reads it from the variable CLUSTER_BACKUP_SECRET_<NAME>.',
          ),
      }),
    ],
    'A secret is a reference, never the secret itself: {"env": "NAME"} for an environment variable, or {"secret": "name"} for a stored one. For a file, write {"env": "NAME"}, and set NAME_FILE to its path',
  )
  .describe('A reference to a secret; never the secret itself.');

export type SecretReference = z.infer<typeof secretReferenceSchema>;

/** The environment variable in which the command line finds a stored secret of that name. */
export function secretVariable(name: string): string {
  return `CLUSTER_BACKUP_SECRET_${name.toUpperCase().replace(/[^A-Z0-9]/g, '_')}`;
}

/** Returns the name of the environment variable that has a secret's previous values, one per line. */
export function previousValuesVariable(variable: string): string {
  return `${variable}_FORMER`;
}

/** Empty lines keep a passphrase of several lines apart from the others. */
export const previousValuesText = (values: Iterable<string>): string => [...values].join('\n\n');

/** Each line may be a passphrase, and so may each group of lines. Appended files keep their spaces and byte-order marks. */
export function parsePreviousValues(text: string): string[] {
  const values = [...text.split(/\r\n?|\n/), ...text.split(/(?:\r?\n){2,}/)];
  return [...values, ...values.map((value) => value.trim())];
}

/** A secret that was read from a file, a variable or the keyboard. */
export interface SecretText {
  value: string;
  /** The value as versions up to 0.1 read it, if different. It opens the backups that they encrypted. */
  before?: string;
  /** Why the secret can't be used: its value differs from what the user sees. */
  problem?: string;
}

/**
 * Reads any passphrase, token or key. Like restic, it decodes a file's UTF-16 and removes the byte-order mark and
 * surrounding white space (restic `internal/textfile/read.go`, and `TrimSpace` for its password file). A variable keeps
 * its spaces, but loses what `$(cat file)` leaves of a Windows file.
 *
 * @param raw the bytes of a file, or the text of a variable
 */
export function readSecret(raw: string | Uint8Array): SecretText {
  const isText = typeof raw === 'string';
  const value = isText ? raw.replace(/^\ufeff/, '').replace(/[\r\n]+$/, '') : skimText(raw).trim();
  const before = isText
    ? raw
    : Buffer.from(raw)
        .toString('utf8')
        .replace(/\r?\n$/, '');
  const problem = secretProblem(value);
  return {
    value,
    ...(before !== value && before !== '' && { before }),
    ...defined({ problem }),
  };
}

/** Returns a problem if the secret is badly encoded, or has a character that terminals and editors don't show. */
export function secretProblem(value: string): string | undefined {
  if (value.includes('\ufffd') || value.includes('\0')) return NOT_TEXT;
  // Line breaks are allowed, because keys have several lines.
  // eslint-disable-next-line no-control-regex -- They are what is looked for.
  const [hidden] = /[\x01-\x08\x0b\x0c\x0e-\x1f\x7f\u200b\u2060\ufeff]/.exec(value) ?? [];
  if (hidden === undefined) return undefined;
  const code = hidden.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0');
  return `contains an invisible character (U+${code})`;
}

const MIN_PASSPHRASE_LENGTH = 8;

/**
 * The rule for every new passphrase. It never applies to a passphrase that already opens a backup.
 *
 * @returns a sentence that says what to change, or undefined if the passphrase can be used
 */
export function newPassphraseProblem(value: string, rule?: PassphraseRule): string | undefined {
  const problem = secretProblem(value);
  if (problem !== undefined) return `The passphrase ${problem}.`;
  const { length } = Array.from(value);
  if (rule !== undefined && length < rule.minLength) return rule.advice;
  if (length < MIN_PASSPHRASE_LENGTH) {
    return `Use at least ${MIN_PASSPHRASE_LENGTH} characters.`;
  }
  // A passphrase that is read from a file loses these spaces, and would no longer open the backups.
  return value === value.trim() ? undefined : 'Remove the spaces at the start and the end.';
}

/** Returns the name under which a secret of a cluster is stored. A name has up to 64 characters. */
export function secretName(cluster: string, field: string): string {
  return `${cluster}.${field}`.slice(-64);
}

export function passphraseSecretName(cluster: string): string {
  return secretName(cluster, 'passphrase');
}

import { defined } from './defined';
import { markdownCode, shellWord } from '../text/escape';
import type { EncryptionConfig } from './config/schema';
import { placeText, readCopyAddress } from './copyAddress';
import type { Backup } from './model';
import { copyName } from './copyNames';
import type { HandStep } from './ports';

/** The name of the decrypted backup in the commands. */
export const PLAIN = 'backup.plain';

/** Settings without secrets: of rclone's remotes by their names, and of buckets by the address of the copy. */
export type Remotes = ReadonlyMap<string, Readonly<Record<string, string>>>;

interface Place {
  name: string;
  vault: string;
  encryption: EncryptionConfig;
  copies: readonly string[];
}

interface Known {
  /** The newest complete and intact backup. */
  newest: Backup | undefined;
  backups: readonly Backup[];
  remotes: Remotes;
  /** The file ending of the backups: `.snap`. */
  ending: string;
}

/** Commands that get the newest complete backup from the vault or a copy, and decrypt it. */
export function fetchSteps({ name, vault, encryption, copies }: Place, known: Known): HandStep[] {
  const { newest } = known;
  const isOpen = (newest?.manifest.encryption.kind ?? encryption) === 'none';
  const file = isOpen ? PLAIN : 'backup.gpg';
  const locations = [vault, ...copies].flatMap((location, index) => {
    const isCopy = index > 0;
    const from = source(location, name, `copies${index}`, known.remotes);
    if (from === undefined) return [];
    const commands = [...from.setup, ...chosen(from, known, isCopy), from.copy(file)];
    const title = `${isCopy ? 'Or get it' : 'Get the newest complete backup'} from ${markdownCode(placeText(location))}${from.needs}`;
    return [{ title, commands: commands.join('\n') }];
  });
  return [
    {
      title: 'Make a folder that only you can read',
      commands: `umask 077\nmkdir ${shellWord(`recovery-${name}`)}\ncd ${shellWord(`recovery-${name}`)}`,
    },
    ...locations.map((step, index) =>
      index < locations.length - 1 ? step : { ...step, note: OTHERS },
    ),
    ...(isOpen ? [] : decryptSteps(encryption, file)),
  ];
}

const OTHERS =
  'To use another backup, show all of them with `ls "$from"` or `rclone lsf "$from"`, and repeat the last command with `name=FILE`. The names of incomplete backups say so: `.part`, `.incomplete`, `.safety`.';

const DAMAGED = `If gpg fails with the right passphrase or key, the file is damaged. Delete \`${PLAIN}\`, then get the backup from another location, or get an older one.`;

function decryptSteps(encryption: EncryptionConfig, file: string): HandStep[] {
  const key =
    encryption !== 'none' && 'privateKeyFile' in encryption ? encryption.privateKeyFile : undefined;
  return [
    ...(key === undefined
      ? []
      : [{ title: 'Import the private key', commands: `gpg --import ${shellWord(key)}` }]),
    {
      title: 'Decrypt the backup',
      commands: `gpg --output ${PLAIN} --decrypt ${file}`,
      note: DAMAGED,
    },
  ];
}

/** The shell commands for one location. */
interface Source {
  setup: string[];
  /** Lists the names of all files. */
  list: string;
  copy: (file: string) => string;
  /** The prerequisites, for the title. */
  needs: string;
}

function source(
  location: string,
  name: string,
  remote: string,
  remotes: Remotes,
): Source | undefined {
  const read = readCopyAddress(location);
  if (typeof read === 'string') return undefined;
  if (read.kind === 'folder') {
    return {
      setup: [`from=${shellWord(`${read.path}/${name}`)}`],
      list: 'ls "$from"',
      copy: (file) => `cp "$from/$name" ${file}`,
      needs: '',
    };
  }
  const rclone = {
    list: 'rclone lsf "$from"',
    copy: (file: string) => `rclone copyto "$from/$name" ${file}`,
  };
  if (read.kind === 'rclone') {
    const path = `${read.remote}${/[:/]$/.test(read.remote) ? '' : '/'}${name}`;
    const first = read.remote.slice(0, read.remote.indexOf(':'));
    return {
      ...rclone,
      setup: [...definitions(first, remotes), `from=${shellWord(path)}`],
      needs: remotes.has(first)
        ? ''
        : ` (first define the remote ${markdownCode(first)} with \`rclone config\`)`,
    };
  }
  const { bucket, prefix, options } = read;
  const { endpoint = options.endpoint, region = options.region } = remotes.get(location) ?? {};
  const settings = {
    type: 's3',
    provider: endpoint === undefined ? 'AWS' : 'Other',
    env_auth: 'true',
    ...defined({ endpoint, region }),
  };
  const path = [bucket, prefix, name].filter((part) => part !== '').join('/');
  return {
    ...rclone,
    setup: [...remoteDefinition(remote, settings), `from=${shellWord(`${remote}:${path}`)}`],
    needs: ' (first export `AWS_ACCESS_KEY_ID` and `AWS_SECRET_ACCESS_KEY`)',
  };
}

/**
 * Returns the commands that define a remote, after those for the remotes it refers to, as an alias or an encrypted
 * remote does.
 */
function definitions(name: string, remotes: Remotes, above: readonly string[] = []): string[] {
  const settings = remotes.get(name);
  if (settings === undefined || above.includes(name)) return [];
  const inner = /^([^/:]+):/.exec(settings['remote'] ?? '')?.[1] ?? '';
  return [...definitions(inner, remotes, [...above, name]), ...remoteDefinition(name, settings)];
}

function remoteDefinition(
  name: string,
  { type = '', ...settings }: Readonly<Record<string, string>>,
): string[] {
  const all = Object.entries(settings);
  const asked = all.filter(([, value]) => value === '').map(([key]) => key);
  const words = all.flatMap(([key, value]) => [key, value === '' ? `"$${key}"` : shellWord(value)]);
  return [
    ...asked.map((key) => `read -rsp ${shellWord(`${key} of ${name}: `)} ${key}`),
    `rclone config create ${[shellWord(name), type, ...words].join(' ')} >/dev/null`,
  ];
}

/** Returns commands that list the complete backups at the time they run, and set `name` to the newest. */
function chosen({ list }: Source, { newest, backups, ending }: Known, isCopy: boolean): string[] {
  const own = new RegExp(`-[0-9a-z]{6}${ending.replaceAll('.', '\\.')}(\\.gpg)?$`);
  // Imported files can have any name.
  if (newest !== undefined && !own.test(newest.manifest.file)) {
    const { manifest } = newest;
    return [`name=${shellWord(isCopy ? copyName(manifest) : manifest.file)}`];
  }
  // Names don't show damage, and earlier versions did not mark partial backups.
  const unfit = backups
    .map(({ manifest }) => manifest.file)
    .filter((file) => newest !== undefined && own.test(file) && file > newest.manifest.file)
    .map((file) => ` -e ${shellWord(file)}`);
  const without = unfit.length === 0 ? '' : ` | grep -vxF${unfit.join('')}`;
  return [
    `names=$(${list} | grep -E -- '${own.source}'${without} | sort)`,
    'echo "${names:?no complete backup here, try another location}"',
    'name=$(echo "$names" | tail -n 1) && echo "Using $name"',
  ];
}

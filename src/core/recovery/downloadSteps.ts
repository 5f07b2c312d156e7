import { defined } from '../util/defined';
import { markdownCode, shellWord } from '../../text/escape';
import type { EncryptionConfig } from '../config/schema';
import { locationText, parseCopyAddress } from '../copies/copyAddress';
import type { ManualStep } from '../ports';
import type { LocationFiles } from './locationFiles';

/** The name of the decrypted backup in the commands. */
export const PLAIN_FILE_NAME = 'backup.plain';
const ENCRYPTED_FILE_NAME = 'backup.gpg';

/** Settings without secrets: of rclone's remotes by their names, and of buckets by the address of the copy. */
export type Remotes = ReadonlyMap<string, Readonly<Record<string, string>>>;

interface ClusterLocations {
  name: string;
  backupFolder: string;
  encryption: EncryptionConfig;
  copies: readonly string[];
}

interface KnownBackups {
  /** @param location undefined for the backup folder */
  filesAt: (location: string | undefined) => LocationFiles;
  remotes: Remotes;
  /** The file ending of the backups: `.snap`. */
  ending: string;
}

/**
 * Commands that get the newest complete backup from the backup folder or a copy, and decrypt it. Places that have the
 * verdict's backup come first.
 */
export function downloadSteps(
  { name, backupFolder, encryption, copies }: ClusterLocations,
  { filesAt, remotes, ending }: KnownBackups,
): ManualStep[] {
  const sources = [undefined, ...copies]
    .flatMap((copy, index) => {
      const location = copy ?? backupFolder;
      const from = locationCommands(location, name, `copies${index}`, remotes);
      return from === undefined ? [] : { location, from, ...filesAt(copy) };
    })
    .sort((a, b) => Number(a.lacksBackup) - Number(b.lacksBackup));
  const isUsuallyEncrypted = sources[0]?.best?.isEncrypted ?? encryption !== 'none';
  // After a change of the encryption, a location may still have the old file.
  const isEncrypted = ({ best }: LocationFiles) => best?.isEncrypted ?? isUsuallyEncrypted;
  const locations = sources.map((source, index): ManualStep => {
    const { location, from, lacksBackup } = source;
    const file = isEncrypted(source) ? ENCRYPTED_FILE_NAME : PLAIN_FILE_NAME;
    const commands = [
      ...from.setup,
      ...selectNewestCommands(from, source, ending),
      from.copy(file),
    ];
    const lacks = lacksBackup ? ', which did not have the backup named above' : '';
    const title = `${index > 0 ? 'Or get it' : 'Get the newest complete backup'} from ${markdownCode(locationText(location))}${lacks}${from.needs}`;
    return { title, commands: commands.join('\n') };
  });
  return [
    {
      title: 'Make a folder that only you can read',
      commands: `umask 077\nmkdir ${shellWord(`recovery-${name}`)}\ncd ${shellWord(`recovery-${name}`)}`,
    },
    ...locations.map((step, index) =>
      index < locations.length - 1 ? step : { ...step, note: OTHER_BACKUPS_NOTE },
    ),
    ...(sources.some(isEncrypted) ? decryptSteps(encryption, sources.every(isEncrypted)) : []),
  ];
}

const OTHER_BACKUPS_NOTE =
  'To use another backup, show all of them with `ls "$from"` or `rclone lsf "$from"`, and repeat the last command with `name=FILE`. The names of incomplete backups say so: `.part`, `.incomplete`, `.safety`.';

const DAMAGED_NOTE = `If gpg fails with the right passphrase or key, the file is damaged. Delete \`${PLAIN_FILE_NAME}\`, then get the backup from another location, or get an older one.`;

function decryptSteps(encryption: EncryptionConfig, isAlwaysNeeded: boolean): ManualStep[] {
  const key =
    encryption !== 'none' && 'privateKeyFile' in encryption ? encryption.privateKeyFile : undefined;
  return [
    ...(key === undefined
      ? []
      : [{ title: 'Import the private key', commands: `gpg --import ${shellWord(key)}` }]),
    {
      title: 'Decrypt the backup',
      commands: `${isAlwaysNeeded ? '' : `test -e ${PLAIN_FILE_NAME} || `}gpg --output ${PLAIN_FILE_NAME} --decrypt ${ENCRYPTED_FILE_NAME}`,
      note: DAMAGED_NOTE,
    },
  ];
}

/** The shell commands for one location. */
interface LocationCommands {
  setup: string[];
  /** Lists the names of all files. */
  list: string;
  copy: (file: string) => string;
  /** The prerequisites, for the title. */
  needs: string;
}

function locationCommands(
  location: string,
  name: string,
  remote: string,
  remotes: Remotes,
): LocationCommands | undefined {
  const address = parseCopyAddress(location);
  if (typeof address === 'string') return undefined;
  if (address.kind === 'folder') {
    return {
      setup: [`from=${shellWord(`${address.path}/${name}`)}`],
      list: 'ls "$from"',
      copy: (file) => `cp "$from/$name" ${file}`,
      needs: '',
    };
  }
  const rclone = {
    list: 'rclone lsf "$from"',
    copy: (file: string) => `rclone copyto "$from/$name" ${file}`,
  };
  if (address.kind === 'rclone') {
    const path = `${address.remote}${/[:/]$/.test(address.remote) ? '' : '/'}${name}`;
    const first = address.remote.slice(0, address.remote.indexOf(':'));
    return {
      ...rclone,
      setup: [...remoteDefinitions(first, remotes), `from=${shellWord(path)}`],
      needs: remotes.has(first)
        ? ''
        : ` (first define the remote ${markdownCode(first)} with \`rclone config\`)`,
    };
  }
  const { bucket, prefix, options } = address;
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
function remoteDefinitions(
  name: string,
  remotes: Remotes,
  visited: readonly string[] = [],
): string[] {
  const settings = remotes.get(name);
  if (settings === undefined || visited.includes(name)) return [];
  const inner = /^([^/:]+):/.exec(settings['remote'] ?? '')?.[1] ?? '';
  return [
    ...remoteDefinitions(inner, remotes, [...visited, name]),
    ...remoteDefinition(name, settings),
  ];
}

function remoteDefinition(
  name: string,
  { type = '', ...settings }: Readonly<Record<string, string>>,
): string[] {
  const all = Object.entries(settings);
  const promptedKeys = all.filter(([, value]) => value === '').map(([key]) => key);
  const args = all.flatMap(([key, value]) => [key, value === '' ? `"$${key}"` : shellWord(value)]);
  return [
    ...promptedKeys.map((key) => `read -rsp ${shellWord(`${key} of ${name}: `)} ${key}`),
    `rclone config create ${[shellWord(name), type, ...args].join(' ')} >/dev/null`,
  ];
}

/** Returns commands that list the complete backups at the time they run, and set `name` to the newest. */
function selectNewestCommands(
  { list }: LocationCommands,
  { best, names }: LocationFiles,
  ending: string,
): string[] {
  const namePattern = new RegExp(`-[0-9a-z]{6}${ending.replaceAll('.', '\\.')}(\\.gpg)?$`);
  // Imported files can have any name.
  if (best !== undefined && !namePattern.test(best.name)) return [`name=${shellWord(best.name)}`];
  // Names don't show damage, and earlier versions did not mark partial backups.
  const exclusions = names
    .filter((file) => namePattern.test(file) && file > (best?.name ?? ''))
    .map((file) => ` -e ${shellWord(file)}`);
  const excludeFilter = exclusions.length === 0 ? '' : ` | grep -vxF${exclusions.join('')}`;
  return [
    `names=$(${list} | grep -E -- '${namePattern.source}'${excludeFilter} | sort)`,
    'echo "${names:?no complete backup here, try another location}"',
    'name=$(echo "$names" | tail -n 1) && echo "Using $name"',
  ];
}

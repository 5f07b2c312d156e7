import { markdownCode, shellWord } from '../../text/escape';
import type { EncryptionConfig } from '../config/schema';
import { locationText, parseCopyAddress } from '../copies/copyAddress';
import type { ManualStep } from '../ports';
import {
  block,
  folderCommands,
  rcloneCommands,
  versionCommands,
  type WantedBackup,
} from './fetchCommands';
import { rcloneConnection, type AccessByLocation } from './locationAccess';
import type { LocationFiles } from './locationFiles';

/** The name of the decrypted backup in the commands. */
export const PLAIN_FILE_NAME = 'backup.plain';
const ENCRYPTED_FILE_NAME = 'backup.gpg';

interface ClusterLocations {
  name: string;
  backupFolder: string;
  encryption: EncryptionConfig;
  copies: readonly string[];
}

interface KnownBackups extends Pick<WantedBackup, 'ending' | 'otherEndings'> {
  /** @param location undefined for the backup folder */
  filesAt: (location: string | undefined) => LocationFiles;
  access: AccessByLocation;
}

/**
 * Commands that get the newest complete backup from the backup folder or a copy, and decrypt it. Places that have the
 * verdict's backup come first.
 */
export function downloadSteps(
  { name, backupFolder, encryption, copies }: ClusterLocations,
  { filesAt, access, ...endings }: KnownBackups,
): ManualStep[] {
  const sources = [undefined, ...copies]
    .map((copy, index) => ({ location: copy ?? backupFolder, index, ...filesAt(copy) }))
    .sort((a, b) => Number(a.lacksBackup) - Number(b.lacksBackup));
  const isUsuallyEncrypted = sources[0]?.best?.isEncrypted ?? encryption !== 'none';
  // After a change of the encryption, a location may still have the old file.
  const isEncrypted = ({ best }: LocationFiles) => best?.isEncrypted ?? isUsuallyEncrypted;
  const locations = sources.flatMap((source, position) => {
    const { location, index, lacksBackup } = source;
    const file = isEncrypted(source) ? ENCRYPTED_FILE_NAME : PLAIN_FILE_NAME;
    const lacks = lacksBackup ? ', which did not have the backup named above' : '';
    const title = `${position > 0 ? 'Or get it' : 'Get the newest complete backup'} from ${markdownCode(locationText(location))}${lacks}`;
    const from = { location, title, cluster: name, bucketRemote: `copies${index}` };
    return locationSteps(from, { ...source, ...endings, file }, access);
  });
  const folder = shellWord(`recovery-${name}`);
  const usesRclone = sources
    .map(({ location }) => parseCopyAddress(location))
    .some((address) => typeof address !== 'string' && address.kind !== 'folder');
  return [
    {
      title: 'Make a folder that only you can read',
      commands: `umask 077\nmkdir -p ${folder}\ncd ${folder}${usesRclone ? RCLONE_SETUP : ''}`,
      needs: ['bash, with the usual tools such as grep, sed and sha256sum.'],
      note: OTHER_BACKUPS_NOTE,
    },
    ...locations,
    ...(sources.some(isEncrypted)
      ? decryptSteps(name, encryption, sources.every(isEncrypted))
      : []),
  ];
}

/** Keeps the reader's own remotes unchanged. With AWS_CA_BUNDLE, rclone 1.53 and 1.60 refuse every bucket. */
const RCLONE_SETUP = '\nexport RCLONE_CONFIG=$PWD/rclone.conf\nunset AWS_CA_BUNDLE';

const OTHER_BACKUPS_NOTE =
  'Get the backup from one location. For an older backup, add the line `name=FILE` above the line with `Using`. A backup may lack something if its name has `.part`, `.incomplete`, `.safety`.';

const VERSIONS_NOTE =
  'Run the step before it first, even if that step stops. This one needs rclone 1.60 or later. It shows the last uploads. An intruder may have added backups: to ignore them, replace `off` by a time before the break-in, such as `2026-03-01T02:00:00Z`.';

function locationSteps(
  from: { location: string; title: string; cluster: string; bucketRemote: string },
  wanted: WantedBackup,
  access: AccessByLocation,
): ManualStep[] {
  const { location, title, cluster } = from;
  const address = parseCopyAddress(location);
  if (typeof address === 'string') return [];
  if (address.kind === 'folder') {
    const folder = `from=${shellWord(`${address.path}/${cluster}`)}`;
    return [{ title, commands: block([folder, ...folderCommands(wanted)]) }];
  }
  const connection = rcloneConnection(location, address, access.get(location) ?? {}, from);
  const { commands, needs, mayHaveVersions } = connection;
  const step = {
    title,
    commands: block([...commands, ...rcloneCommands(wanted, connection)]),
    needs: ['rclone 1.53 or later. For older versions in a bucket, 1.60 or later.', ...needs],
  };
  if (!mayHaveVersions) return [step];
  const versions = {
    title: `After a break-in, or if backups were deleted or overwritten, also use the older versions in ${markdownCode(locationText(location))}`,
    commands: block(versionCommands(wanted)),
    note: VERSIONS_NOTE,
  };
  return [step, versions];
}

const DAMAGED_NOTE = `If gpg fails with the right passphrase or key, the file is damaged. Delete \`${PLAIN_FILE_NAME}\`, then get the backup from another location, or get an older one.`;

function decryptSteps(
  cluster: string,
  encryption: EncryptionConfig,
  isAlwaysNeeded: boolean,
): ManualStep[] {
  const key =
    encryption !== 'none' && 'privateKeyFile' in encryption ? encryption.privateKeyFile : undefined;
  return [
    ...(key === undefined
      ? []
      : [{ title: 'Import the private key', commands: `gpg --import ${shellWord(key)}` }]),
    {
      title: 'Decrypt the backup',
      commands: `${isAlwaysNeeded ? '' : `test -e ${PLAIN_FILE_NAME} || `}gpg --output ${PLAIN_FILE_NAME} --decrypt ${ENCRYPTED_FILE_NAME}`,
      needs: ['gpg.', { subject: markdownCode(cluster), text: decryptionNeed(encryption) }],
      note: DAMAGED_NOTE,
    },
  ];
}

function decryptionNeed(encryption: EncryptionConfig): string {
  if (encryption === 'none')
    return 'the passphrase or private key that its backups were made with.';
  const keyPassphrase = 'publicKeys' in encryption ? ', with the passphrase of that key' : '';
  return `the ${decryptionSecretText(encryption)}${keyPassphrase}. Backups from before a change need the previous one.`;
}

/** Says what opens the backups, and where it is stored. */
export function decryptionSecretText(encryption: Exclude<EncryptionConfig, 'none'>): string {
  if ('passphrase' in encryption) {
    const { passphrase: from } = encryption;
    return 'env' in from
      ? `passphrase in the environment variable ${markdownCode(from.env)}`
      : `passphrase, stored as the secret ${markdownCode(from.secret)}`;
  }
  const { publicKeys, privateKeyFile } = encryption;
  const kept = privateKeyFile === undefined ? '' : `, stored in ${markdownCode(privateKeyFile)}`;
  return `private key for ${publicKeys.map(markdownCode).join(' or ')}${kept}`;
}

import { realpath, stat } from 'node:fs/promises';
import { basename, dirname, isAbsolute, relative } from 'node:path';
import type { Command } from 'commander';
import { defined } from '../../core/util/defined';
import type { BackupRef, SourceRef } from '../../runtime/storage/sourceRef';
import { readKeyFile } from '../../runtime/cluster/resolvedCluster';
import { STDIN } from '../../runtime/storage/stdinSource';
import { isUsableFile } from '../../core/backups/backup';
import { configErrors } from '../../core/config/configErrors';
import {
  isRemote,
  parseCopyAddress,
  splitAddress,
  locationsOf,
} from '../../core/copies/copyAddress';
import type { ClusterConfig } from '../../core/config/parse';
import { coreErrors, hasCode, rewordError } from '../../core/errors';
import { noIndexWithoutKeyText } from '../../core/index/updateIndex';
import type { DecryptionSecrets } from '../../core/ports';
import { tryParse } from '../../core/util/catchErrors';
import { closestName, didYouMean } from '../../text/closestName';
import { truncatedListText } from '../../text/figures';
import { listBackupFolders } from './allBackups';
import { listedBackup, selectBackup, tryFindBackup } from './folderBackups';
import type { FoundBackup, ListedBackup } from './lookupTypes';
import type { Cli } from '../cli';
import { cliErrors } from '../cliErrors';
import { configuredBackupFolders } from '../configuration';
import { hostedHint } from './hostedBackups';
import { promptSecret } from '../terminal/prompt';
import { readSecretVariable, resolveDecryptionSecrets } from '../secrets';
import type { EncryptionKind } from '../services';
import { absolutePath } from '../terminal/terminal';
import { programCall } from '../terminal/programCall';

/** The backup or file that a FILE|BACKUP argument refers to. */
export interface ResolvedSource {
  ref: SourceRef;
  /** The backup's file name, or the path as given. */
  name: string;
  /** The absolute path of the file. */
  path: string;
  backup?: FoundBackup;
}

/** The options for opening encrypted backups. */
export interface DecryptionOptions {
  passphraseEnv?: string;
  privateKey?: string;
}

/**
 * Resolves a FILE|BACKUP argument. `-` is standard input. A text with a path separator is a file. Any other text is a
 * backup, or else a file in the current folder. A name that matches both is refused, because restoring the wrong one
 * can't be undone. A path to a file in a backup folder resolves to that backup, with its manifest.
 *
 * @throws `core.unknownBackup`, `cli.ambiguousBackup`, `cli.ambiguousSource`, `config.unreadable`
 */
export async function resolveSource(cli: Cli, text: string): Promise<ResolvedSource> {
  if (text === STDIN)
    return { ref: { kind: 'file', path: STDIN }, name: 'standard input', path: STDIN };
  if (isRemote(text)) return findCopySource(cli, text);
  const isPath = /[/\\]/.test(text);
  const path = isPath ? absolutePath(cli.terminal, text) : pathInCurrentFolder(cli, text);
  const realPath = path === undefined ? undefined : await realFilePath(path);
  if (path === undefined || realPath === undefined || cli.chosenBackups.has(text)) {
    if (isPath) throw unreadableFileError(text);
    const found = await tryFindBackup(cli, text);
    if (found !== undefined) return backupSource(found);
    const hint = await hostedHint(cli);
    const names = await cli.configuration().then(
      ({ clusters }) => clusters.map(({ name }) => name),
      () => [],
    );
    throw configErrors.unreadable({
      message: `There is no backup or file "${text}".`,
      next: [
        `${didYouMean(closestName(text, names))}To see the backups, run "${programCall()} list". Use the ID or file name of a backup, or the path of a file. The name of a cluster selects its newest restorable backup.`,
        ...(names.length === 0 ? [] : [`Configured clusters: ${truncatedListText(names)}.`]),
        ...(hint === undefined ? [] : [hint]),
      ].join(' '),
    });
  }
  if (isPath) {
    const backupAtPath = await findBackupAtPath(cli, realPath);
    return backupAtPath === undefined ? fileSource(text, path) : backupSource(backupAtPath);
  }
  const lists = await listBackupFolders(cli, { skipImport: true }).catch((error: unknown) => {
    // Without a configuration there is no backup folder, so the text can only be a file.
    if (hasCode(error, 'cli.noConfiguration')) return [];
    throw error;
  });
  const found = selectBackup(cli, lists, text);
  if (found === undefined) return fileSource(text, path);
  if ((await realFilePath(found.backup.path)) === realPath) return backupSource(found);
  throw cliErrors.ambiguousSource({
    message: `"${text}" matches a file in this folder and also backup ${found.backup.manifest.id} of ${found.backupFolder}.`,
  });
}

/** Whether the current folder has a file of this name. */
export async function isFileInCurrentFolder(cli: Cli, name: string): Promise<boolean> {
  const path = pathInCurrentFolder(cli, name);
  return path !== undefined && (await realFilePath(path)) !== undefined;
}

/** Returns undefined if the current folder was deleted. */
function pathInCurrentFolder({ terminal }: Cli, name: string): string | undefined {
  return tryParse(() => absolutePath(terminal, name));
}

function unreadableFileError(text: string) {
  const copyAddress = parseCopyAddress(text);
  return configErrors.unreadable({
    message: `The file ${text} can't be read.`,
    next: `Check that the file exists and that you may read it.${typeof copyAddress === 'string' ? ` If it is a copy at another location: ${copyAddress}.` : ''}`,
  });
}

/**
 * Gets the secrets that open a source: from `--passphrase-env`, else from the configuration of its cluster, else from a
 * prompt.
 *
 * @param knownCluster for a file outside of the backup folders
 * @throws `config.secretMissing`, `cli.variableMissing`, `config.unreadable`
 */
export async function resolveSourceDecryption(
  cli: Cli,
  source: ResolvedSource,
  options: DecryptionOptions,
  knownCluster?: ClusterConfig,
): Promise<DecryptionSecrets> {
  const givenPassphrase =
    options.passphraseEnv === undefined
      ? undefined
      : readSecretVariable(cli, options.passphraseEnv, '--passphrase-env');
  const file = source.backup?.backup;
  if (file !== undefined && (file.manifest.encryption.kind === 'none' || !isUsableFile(file))) {
    // Another file of the backup may be read instead, and may have another encryption.
    const secrets = await secretsAtHand(cli, source, options, givenPassphrase);
    if (secrets.passphrase !== undefined || secrets.privateKeys !== undefined) return secrets;
  }
  const kind =
    source.backup?.backup.manifest.encryption.kind ??
    (source.path === STDIN
      ? encryptionKindFromOptions(options)
      : await cli.services.detectEncryption(source.path));
  if (kind === 'none') return {};
  if (options.privateKey !== undefined) {
    const key = await readKeyFile(absolutePath(cli.terminal, options.privateKey));
    return { privateKeys: [key], ...defined({ keyPassphrase: givenPassphrase }) };
  }
  if (kind === 'passphrase' && givenPassphrase !== undefined)
    return { passphrase: givenPassphrase };
  const cluster = (await findClusterOfSource(cli, source)) ?? knownCluster;
  const configured = cluster === undefined ? {} : await resolveDecryptionSecrets(cli, cluster);
  if (kind === 'openpgp') {
    if (configured.privateKeys === undefined && givenPassphrase === undefined)
      throw missingKeyError(source);
    // gpg can encrypt for a key and a passphrase at once.
    return givenPassphrase === undefined
      ? configured
      : { ...configured, passphrase: givenPassphrase, keyPassphrase: givenPassphrase };
  }
  if (configured.passphrase !== undefined) return configured;
  return { passphrase: await askPassphrase(cli, source.name) };
}

/** @param name of the backup @throws `core.needsPassphrase` */
export async function askPassphrase(cli: Cli, name: string): Promise<string> {
  const typed = cli.interactive && (await promptSecret(cli, `Passphrase of ${name}: `));
  if (typed) return typed;
  throw coreErrors.needsPassphrase({
    message: `${name} is encrypted, and no passphrase was given.`,
    next: 'Put the passphrase into an environment variable and name it with --passphrase-env.',
  });
}

/** Returns the secrets of the options and of the configuration, as far as they are there without asking. */
async function secretsAtHand(
  cli: Cli,
  source: ResolvedSource,
  { privateKey }: DecryptionOptions,
  passphrase: string | undefined,
): Promise<DecryptionSecrets> {
  if (privateKey !== undefined) {
    const key = await readKeyFile(absolutePath(cli.terminal, privateKey));
    return { privateKeys: [key], ...defined({ keyPassphrase: passphrase }) };
  }
  const cluster = await findClusterOfSource(cli, source);
  const configured =
    cluster === undefined || cluster.encryption === 'none'
      ? {}
      : await resolveDecryptionSecrets({ ...cli, interactive: false }, cluster).catch(() => ({}));
  return { ...configured, ...defined({ passphrase, keyPassphrase: passphrase }) };
}

/** Like `resolveSourceDecryption`, for a question that the index answers. */
export function resolveIndexDecryption(
  cli: Cli,
  source: ResolvedSource,
  options: DecryptionOptions,
): Promise<DecryptionSecrets> {
  return resolveSourceDecryption(cli, source, options).catch((error: unknown) => {
    const cluster = source.backup?.backup.manifest.cluster;
    if (cluster === undefined || !hasCode(error, 'core.needsKey')) throw error;
    throw rewordError(error, () => ({ message: noIndexWithoutKeyText(cluster) }));
  });
}

/** Standard input can only be read once, so its encryption is inferred from the options until it is opened. */
function encryptionKindFromOptions({
  privateKey,
  passphraseEnv,
}: DecryptionOptions): EncryptionKind {
  if (privateKey !== undefined) return 'openpgp';
  return passphraseEnv === undefined ? 'none' : 'passphrase';
}

/** @throws `core.unknownBackup`, or the error of an unreadable location */
async function findCopySource(cli: Cli, text: string): Promise<ResolvedSource> {
  const { address, cluster, file } = splitAddress(text) ?? { address: text, cluster: '', file: '' };
  const backupFolder = await cli.services.openFolderOrCopies(address, cli.context.log);
  const backup =
    cluster === ''
      ? undefined
      : (await backupFolder.list(cluster)).find(({ path }) => path === text);
  if (backup !== undefined) return backupSource({ backupFolder: address, backup });
  throw coreErrors.unknownBackup({
    message: `There is no copy of a backup ${file === '' ? 'at' : 'named'} ${text}.`,
    next: `To see the copies and their addresses, run "${programCall()} list --copies LOCATION".`,
  });
}

function missingKeyError(source: ResolvedSource) {
  return coreErrors.needsKey({
    message: `${source.name} is encrypted for OpenPGP keys, and no private key was given.`,
    next: 'Add --private-key with the private key file of a recipient.',
  });
}

function fileSource(name: string, path: string): ResolvedSource {
  return { ref: { kind: 'file', path }, name, path };
}

export function backupSource(
  found: FoundBackup | ListedBackup,
): ResolvedSource & { ref: BackupRef } {
  const { backup, backupFolder } = found;
  const cluster = 'list' in found ? found.list.cluster : undefined;
  const locations = cluster === undefined ? [] : locationsOf(cluster);
  const more = cluster !== undefined &&
    locations.length > 0 && {
      backupFolder: cluster.backupFolder,
      cluster: cluster.name,
      locations,
    };
  return {
    ref: { kind: 'backup', backupFolder, id: backup.manifest.id, ...more },
    name: backup.manifest.file,
    path: backup.path,
    backup: found,
  };
}

/** Finds the backup that is stored at this path. A missing configuration is not an error, because a file needs none. */
async function findBackupAtPath(cli: Cli, realPath: string): Promise<ListedBackup | undefined> {
  try {
    for (const list of await listBackupFolders(cli, { skipImport: true })) {
      for (const stored of list.backups) {
        const named = stored.files.filter(({ manifest }) => manifest.file === basename(realPath));
        for (const file of named) {
          if ((await realFilePath(file.path)) === realPath) return listedBackup(list, stored, file);
        }
      }
    }
  } catch (error) {
    if (!isUsageError(error)) throw error;
    cli.context.log.info(`The configuration was not used: ${error.message}`);
  }
  return undefined;
}

/** Finds a source's cluster in the configuration: by its manifest, or by the cluster folder that contains the file. */
export async function findClusterOfSource(
  cli: Cli,
  source: ResolvedSource,
): Promise<ClusterConfig | undefined> {
  try {
    const backupFolders = configuredBackupFolders(await cli.configuration());
    const { backup } = source;
    if (backup !== undefined) {
      const { cluster } = backup.backup.manifest;
      // A copy is in none of the backup folders.
      const { clusters } =
        backupFolders.find((v) => v.folder === backup.backupFolder) ?? (await cli.configuration());
      return clusters.find((c) => c.name === cluster);
    }
    const realPath = (await realFilePath(source.path)) ?? source.path;
    for (const { folder, clusters } of backupFolders) {
      const relativePath = relative(await realpath(folder).catch(() => folder), realPath);
      if (relativePath.startsWith('..') || isAbsolute(relativePath)) continue;
      return clusters.find((c) => c.name === dirname(relativePath));
    }
  } catch (error) {
    if (!isUsageError(error)) throw error;
  }
  return undefined;
}

/** Returns the real path of a regular file, or undefined if there is no such file. */
async function realFilePath(path: string): Promise<string | undefined> {
  try {
    return (await stat(path)).isFile() ? await realpath(path) : undefined;
  } catch {
    return undefined;
  }
}

function isUsageError(error: unknown): error is Error {
  return error instanceof Error && 'category' in error && error.category === 'usage';
}

export const SOURCE_HELP = 'ID, ./FILE, or a cluster for its newest restorable backup';

/** Adds the options for commands that may open encrypted backups. */
export function withDecryptionOptions(command: Command): Command {
  return command
    .option('--passphrase-env <name>', 'environment variable with the passphrase')
    .option(
      '--private-key <file>',
      'file with the OpenPGP private key; --passphrase-env is then the passphrase of the key',
    );
}

/** A source in the `--json` output. Fields may be added, never changed. */
export interface SourceDocument {
  name: string;
  path: string;
  backupId?: string;
}

export function sourceDocument({ name, path, backup }: ResolvedSource): SourceDocument {
  return { name, path, ...defined({ backupId: backup?.backup.manifest.id }) };
}

import { advise } from '../../../core/advice';
import { resumeCommand } from '../../../core/backups/halfRestored';
import { samePath } from '../../../core/util/paths';
import type { ResolvedCluster } from '../../../runtime/cluster/resolvedCluster';
import { withEarlierSecrets } from '../../../runtime/secrets/earlierSecrets';
import { STDIN } from '../../../runtime/storage/stdinSource';
import { coreErrors, throwIfCancelled, toErrorInfo, unlessCancelled } from '../../../core/errors';
import type { WayOut } from '../../../core/model/restoreRecord';
import { rememberKeys } from '../../../core/operations/restore/rememberKeys';
import type { DecryptionSecrets } from '../../../core/ports';
import { recordedWay } from '../../../flows/restore/endUnfinishedRestore';
import type { Cli } from '../../cli';
import { cliErrors } from '../../cliErrors';
import { tryFindBackup, listedBackup } from '../../lookup/folderBackups';
import {
  backupSource,
  type DecryptionOptions,
  type ResolvedSource,
  resolveSource,
  resolveSourceDecryption,
  sourceDocument,
} from '../../lookup/source';
import { readSecretValues, type SecretValueOptions } from '../../options/secretValues';
import { throwUnreadRecord, undoRestore, warnOfStaying } from '../restore/goBack';
import { runRestore, type RestoreOptions } from '../restore/runRestore';
import { actionCommand } from '../../terminal/programCall';

export type WayOutOptions = RestoreOptions & DecryptionOptions & SecretValueOptions;

/** Runs the restores that end an unfinished one. */
export class WayOutRestores {
  /** The `--json` output of each restore. */
  readonly documents: object[] = [];
  readonly safetyBackups: string[] = [];
  /** Standard input can be read only once. */
  #payloads: Record<string, string> | undefined;

  constructor(
    private readonly cli: Cli,
    private readonly cluster: ResolvedCluster,
    private readonly options: WayOutOptions,
  ) {}

  async run(step: WayOut, steps: readonly WayOut[]): Promise<void> {
    const { cli, cluster, options } = this;
    const { kustomize: file, dryRun, yes } = options;
    const mayHavePatch = ({ choices, recordId }: WayOut) => choices.patch ?? recordId;
    if (file !== undefined && !steps.some(mayHavePatch)) throw noPatchesError();
    this.#payloads ??= await readSecretValues(cli, options, { canAsk: !dryRun && !yes });
    if (steps.length > 1) cli.out.note(`Restore ${steps.indexOf(step) + 1} of ${steps.length}:`);
    const to = cluster.connected.name;
    const source = step.platform ? undefined : await findSource(cli, to, step);
    const decryption = source ? await this.#decryptionFor(source) : cluster.decryption;
    const report = (document: object) => void this.documents.push(document);
    const way = await this.#openWay(step, decryption);
    if ('by' in way) warnOfStaying(cli, way);
    if ('by' in way && way.by === 'undo')
      return undoRestore(cli, way, { ...options, to }, { decryption, report });

    const recorded = way.choices ?? {};
    if (file !== undefined && steps.length === 1 && !recorded.patch) throw noPatchesError();
    const choices = {
      ...recorded,
      ...(recorded.patch && { patch: { ...recorded.patch, file } }),
      accept: [...(recorded.accept ?? []), ...(options.accept ?? [])],
      answers: { ...recorded.answers, ...Object.fromEntries(options.answer ?? []) },
    };
    const ref = source?.ref ?? { kind: 'hosted' as const, id: step.backup, ...step.platform };
    const request = {
      target: { source: ref, cluster, decryption, payloads: this.#payloads },
      ...(source && { document: { source: sourceDocument(source) } }),
      step: { report },
    };
    try {
      const result = await runRestore(
        choices.only ? askingOnce(cli) : cli,
        request,
        options,
        choices,
      );
      if (source) this.#remember(result);
    } catch (error) {
      if (source) this.#remember(toErrorInfo(error));
      throw error;
    }
  }

  async #decryptionFor(source: ResolvedSource): Promise<DecryptionSecrets> {
    const { cli, cluster, options } = this;
    const given = await resolveSourceDecryption(cli, source, options);
    // The options open the backup, but its safety backup may have the cluster's own encryption.
    const hasOptions = options.passphraseEnv !== undefined || options.privateKey !== undefined;
    return hasOptions ? withEarlierSecrets(given, cluster.decryption) : given;
  }

  async #openWay(step: WayOut, given: DecryptionSecrets) {
    const { cli, cluster } = this;
    if (step.recordId === undefined) return step;
    const operations = await cli.operations();
    const decryption = withEarlierSecrets(given, cluster.decryption);
    const params = { cluster, id: step.recordId, decryption };
    const opened = await operations.recordedRestore(params, cli.context);
    return recordedWay(step, opened) ?? throwUnreadRecord(step.backup);
  }

  #remember({ safetyBackup }: { safetyBackup?: string | undefined } = {}): void {
    if (safetyBackup !== undefined) this.safetyBackups.push(safetyBackup);
  }
}

function askingOnce(cli: Cli): Cli {
  const { askKey } = cli.context;
  return askKey ? { ...cli, context: { ...cli.context, askKey: rememberKeys(askKey) } } : cli;
}

function noPatchesError(): Error {
  return cliErrors.usage({
    message: 'The record of the unfinished restore has no patches for this way out.',
    next: `Remove --kustomize, or use "${actionCommand('restore')}" with --kustomize and --conflict replace.`,
  });
}

/** The path may be that of another machine, while this one has the backup in its backup folder or at a location. */
async function findSource(
  cli: Cli,
  cluster: string,
  { backup, path }: WayOut,
): Promise<ResolvedSource> {
  let problem = `The backup ${backup} was not found.`;
  if (path !== undefined && path !== STDIN) {
    try {
      const source = await resolveSource(cli, path);
      return source.backup ? source : ((await findCopyAt(cli, backup, source.path)) ?? source);
    } catch (error) {
      throwIfCancelled(cli.context.signal);
      problem = toErrorInfo(error).message;
    }
  }
  const found = await tryFindBackup(cli, backup);
  if (found !== undefined) return backupSource(found);
  throw coreErrors.unknownBackup({
    message: `The unfinished restore of "${cluster}" needs a backup that is not available here. ${problem}`,
    next: advise`Run this on the machine that began the restore, or restore the half-restored data from any backup with --conflict replace. To use the files as they are, run ${resumeCommand(cluster, 'keep')}.`,
  });
}

/** Unlike a file, a copy has a cluster, whose configured secrets open it. */
async function findCopyAt(cli: Cli, id: string, path: string): Promise<ResolvedSource | undefined> {
  const found = await tryFindBackup(cli, id).catch(unlessCancelled(() => undefined));
  const file = found?.stored.files.find((one) => samePath(one.path, path));
  return found && file && backupSource(listedBackup(found.list, found.stored, file));
}

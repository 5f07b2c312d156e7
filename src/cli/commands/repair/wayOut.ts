import { advise } from '../../../core/advice';
import { resumeCommand } from '../../../core/backups/halfRestored';
import { samePath } from '../../../core/util/paths';
import type { ResolvedCluster } from '../../../runtime/cluster/resolvedCluster';
import { withEarlierSecrets } from '../../../runtime/secrets/earlierSecrets';
import { STDIN } from '../../../runtime/storage/stdinSource';
import { coreErrors, throwIfCancelled, toErrorInfo, unlessCancelled } from '../../../core/errors';
import type { WayOut } from '../../../core/model/restoreRecord';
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
    const { patch: file, dryRun, yes, passphraseEnv, privateKey } = options;
    if (file !== undefined && !steps.some(({ choices }) => choices.patch)) {
      throw cliErrors.usage({
        message: 'The record of the unfinished restore has no patches for this way out.',
        next: `Remove --patch, or use "${actionCommand('restore')}" with --patch and --conflict replace.`,
      });
    }
    this.#payloads ??= await readSecretValues(cli, options, { canAsk: !dryRun && !yes });
    if (steps.length > 1) cli.out.note(`Restore ${steps.indexOf(step) + 1} of ${steps.length}:`);
    const source = await findSource(cli, cluster.connected.name, step);
    const given = await resolveSourceDecryption(cli, source, options);
    // The options open the backup, but its safety backup may have the cluster's own encryption.
    const hasOptions = passphraseEnv !== undefined || privateKey !== undefined;
    const decryption = hasOptions ? withEarlierSecrets(given, cluster.decryption) : given;
    const request = {
      target: { source: source.ref, cluster, decryption, payloads: this.#payloads },
      document: { source: sourceDocument(source) },
      step: { report: (document: object) => this.documents.push(document) },
    };
    const choices = {
      ...step.choices,
      ...(step.choices.patch && { patch: { ...step.choices.patch, file } }),
      accept: [...(step.choices.accept ?? []), ...(options.accept ?? [])],
      answers: { ...step.choices.answers, ...Object.fromEntries(options.answer ?? []) },
    };
    try {
      this.#remember(await runRestore(cli, request, options, choices));
    } catch (error) {
      this.#remember(toErrorInfo(error));
      throw error;
    }
  }

  #remember({ safetyBackup }: { safetyBackup?: string | undefined } = {}): void {
    if (safetyBackup !== undefined) this.safetyBackups.push(safetyBackup);
  }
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

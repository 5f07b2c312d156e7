import { Option, type Command } from 'commander';
import { coreErrors, rewordError } from '../../../core/errors';
import { unfinishedText } from '../../../core/operations/replace/unfinishedText';
import { waysOutAdvice } from '../../../core/operations/replace/waysOut';
import type { UnfinishedRestore } from '../../../core/model/restoreRecord';
import { needsWayOut } from '../../../core/model/needsWayOut';
import { endUnfinishedRestore } from '../../../flows/restore/endUnfinishedRestore';
import type { Way } from '../../../runtime/messages/planMessages';
import { keepRisk, keptThings } from '../../../sheets/unfinished';
import type { Cli } from '../../cli';
import { requireCluster } from '../../configuration';
import { copyNewBackups } from '../../copyNewBackups';
import { withDecryptionOptions } from '../../lookup/source';
import { type KeyOptions, withKeyOptions, withKeys } from '../../options/keys';
import { collectPairs, collectValues, parsePatchFile } from '../../options/restoreChoices';
import { withSecretValueOptions } from '../../options/secretValues';
import { resolveClusterSecrets } from '../../secrets';
import { assertCanConfirm, confirmByTyping } from '../../terminal/prompt';
import { WayOutRestores, type WayOutOptions } from './wayOut';
import { actionCommand } from '../../terminal/programCall';

export interface ResumeOptions extends WayOutOptions, KeyOptions {
  finish?: boolean;
  goBack?: boolean;
  keep?: boolean;
}

/** The `--json` output. Fields may be added, never changed. */
interface ResumeDocument {
  cluster: string;
  done: string[];
  /** What is left at the end. Absent if that is not known. */
  unfinished?: UnfinishedRestore[];
  /** With --finish and --go-back: what `restore` prints, for each restore. */
  restores?: object[];
}

export function withResumeOptions(command: Command): Command {
  command
    .option('--finish', 'finish an unfinished restore')
    .addOption(
      new Option('--go-back', 'go back to the state before an unfinished restore').conflicts(
        'finish',
      ),
    )
    .addOption(
      new Option('--keep', 'keep what is half restored as it is, and start its programs').conflicts(
        ['finish', 'goBack'],
      ),
    )
    .option('--dry-run', 'show what is unfinished, or the plan, then exit')
    .option('--yes', 'do not ask for confirmation')
    .option('--no-safety-backup', 'do not make a safety backup first')
    .option(
      '--kustomize <file>',
      'with --finish: the patches that the restore was begun with',
      parsePatchFile,
    )
    .option('--accept <code>', 'continue despite this blocker; repeatable', collectValues)
    .option('--answer <key=value>', 'answer to a question in the plan; repeatable', collectPairs);
  return withDecryptionOptions(withSecretValueOptions(withKeyOptions(command)));
}

/** Cleans up after an interrupted run, and takes the chosen way out of an unfinished restore. */
export async function resume(cli: Cli, name: string, options: ResumeOptions): Promise<void> {
  const { keep, dryRun = false, yes } = options;
  const way = chosenWay(options);
  const mustEnd = way !== undefined && !dryRun;
  if (mustEnd) assertCanConfirm(cli, yes, keep ? 'Keeping half-restored files' : 'A restore');
  const { out, context } = cli;
  const config = requireCluster(await cli.configuration(), name);
  const cluster = await resolveClusterSecrets(cli, config);
  const operations = await cli.operations();
  const document: ResumeDocument = { cluster: name, done: [] };
  const restores = new WayOutRestores(await withKeys(cli, options), cluster, options);
  try {
    const { found, left } = await endUnfinishedRestore(
      {
        unfinished: () => operations.unfinished({ cluster }, context),
        cleanUp: async (end) => {
          const done = await operations.resume({ cluster, ...end }, context);
          document.done.push(...done);
          out.text(done.map((line) => `${line}\n`).join(''));
        },
        restore: (step, steps) => {
          document.restores = restores.documents;
          return restores.run(step, steps);
        },
      },
      {
        confirmKeeping: (all) => {
          if (yes && needsWayOut(all)) out.alert(keepRisk(all));
          const question = `${unfinishedText(all)} ${keepRisk(all)} Type the cluster's name to keep ${keptThings(all)}: `;
          return confirmByTyping(cli, yes, question, name);
        },
        warn: (text) => out.alert(text),
      },
      { way, dryRun },
    );
    document.unfinished = left;
    if (keep && !dryRun && found.length > 0) {
      const hasFiles = found.some(({ record }) => record === undefined);
      out.text(hasFiles ? 'The files were kept as they are.\n' : 'The present state was kept.\n');
    }
    if (needsWayOut(found)) {
      if (keep && dryRun) out.alert(keepRisk(found));
      if (way !== undefined && !keep) document.restores ??= [];
    } else if (way !== undefined && !keep) {
      out.alert(
        `No data of "${name}" is half restored, so nothing is restored. To get the state of a backup, use "${actionCommand('restore')}".`,
      );
    } else if (document.done.length + found.length === 0) {
      out.note(
        `There is no ${dryRun ? 'unfinished restore' : 'interrupted run to complete'} in "${name}".`,
      );
    }
    // Copying can take long, so it waits until the programs run.
    for (const id of restores.safetyBackups)
      await copyNewBackups(cli, [{ config, id, isHosted: false, isSafety: true }]);
  } finally {
    out.document(document);
  }
  const { unfinished } = document;
  if (unfinished.length === 0) return;
  const message = `A restore of "${name}" is unfinished. ${unfinishedText(unfinished)}`;
  const next = waysOutAdvice(name, unfinished);
  if (mustEnd)
    throw rewordError(coreErrors.restoreUnfinished({ message, next }), () => ({ unfinished }));
  out.text(`${message}\n${out.adviceText(next)}\n`);
}

function chosenWay({ finish, goBack, keep }: ResumeOptions): Way | undefined {
  if (finish) return 'finish';
  if (goBack) return 'back';
  return keep ? 'keep' : undefined;
}

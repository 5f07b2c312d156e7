import type { StoredBackup } from '../../core/backups/backup';
import type { ClusterConfig } from '../../core/config/parse';
import { toErrorInfo } from '../../core/errors';
import { EXPOSED_TEXT, newRepositoryAdvice } from '../../core/incremental/advice';
import { incrementalSettingsIn } from '../../core/incremental/settings';
import type { Cli } from '../cli';
import { resolveClusterSecrets } from '../secrets';
import type { CheckFinding } from './check';
import { adviceOf } from '../../core/advice';
import { largeDataNote } from '../../core/verdict/largeDataNote';

/** Checks what incremental backups need, or proposes them if the verdict's backup is large. */
export async function checkIncremental(
  cli: Cli,
  config: ClusterConfig,
  backup: StoredBackup | undefined,
): Promise<CheckFinding[]> {
  const settings = incrementalSettingsIn(config.connection);
  if (settings === undefined) return propose(cli, config, backup);
  const operations = await cli.operations();
  const cluster = await resolveClusterSecrets(cli, config, { ask: false });
  const error = await operations
    .assertIncrementalReady({ cluster, bucket: settings.bucket }, cli.context)
    .then(() => undefined, toErrorInfo);
  if (error !== undefined)
    return [{ state: 'bad', message: error.message, next: cli.out.nextStep(error) }];
  const message = 'This machine has what incremental backups need.';
  if (!(await operations.hasExposedRepository({ cluster }, cli.context)))
    return [{ state: 'ok', message }];
  // No warning, because keeping the repository is a valid choice.
  return [
    { state: 'ok', message: `${message} ${EXPOSED_TEXT}`, next: newRepositoryAdvice(config.name) },
  ];
}

/** The cluster is not measured, because the agent repeats these checks. */
async function propose(
  { out, services }: Cli,
  config: ClusterConfig,
  backup: StoredBackup | undefined,
): Promise<CheckFinding[]> {
  const note = largeDataNote(config, await services.system(config.system), backup);
  return note ? [{ state: 'ok', message: note.text, next: out.adviceText(adviceOf(note)) }] : [];
}

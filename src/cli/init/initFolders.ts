import { adviceText } from '../../core/advice';
import type { ClusterConfig } from '../../core/config/parse';
import { throwIfCancelled, toErrorInfo } from '../../core/errors';
import { decideAdvice } from '../../core/mountedFolders/undecided';
import type { SurveyedFolder, SystemDefinition } from '../../core/ports';
import type { Cli } from '../cli';
import { askAboutFolders, foldersTable, listFolders, undecidedRows } from './decideFolders';

const SURVEY_TIMEOUT_MS = 60_000;

/**
 * Lists the mounted folders of a cluster that was just added, and asks about the undecided ones.
 *
 * @returns undefined if the cluster type has none, or they could not be listed
 */
export async function initFolders(
  cli: Cli,
  config: ClusterConfig,
  { capabilities: { folders } }: SystemDefinition,
): Promise<SurveyedFolder[] | undefined> {
  if (folders === undefined) return undefined;
  const found = await listInTime(cli, config);
  if (found === undefined || found.length === 0) return found;
  cli.out.sheet({ tables: [foldersTable(found)] });
  await askAboutFolders(cli, config, folders, undecidedRows(found));
  return found;
}

async function listInTime(cli: Cli, config: ClusterConfig): Promise<SurveyedFolder[] | undefined> {
  const { signal } = cli.context;
  const timeout = AbortSignal.timeout(SURVEY_TIMEOUT_MS);
  try {
    return await listFolders(cli, config, AbortSignal.any([signal, timeout]));
  } catch (error) {
    throwIfCancelled(signal);
    const reason = timeout.aborted ? 'It took too long.' : toErrorInfo(error).message;
    cli.out.alert(
      `The mounted folders were not listed. ${reason} ${adviceText(decideAdvice(config.name))}`,
    );
    return undefined;
  }
}

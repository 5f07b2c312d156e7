import {
  type IncrementalSettings,
  incrementalSettingsOf,
} from '../../../../../core/incremental/settings';
import type { BackupRequest, Repositories } from '../../../../../core/ports';
import type { DockerConnections } from '../../../cluster/connections';
import { requestedParts } from '../../../inventory/scope';
import { PAUSE_ANSWER, pauseLimitOf } from './pauseEstimate';

export interface IncrementalPlan extends IncrementalSettings {
  repositories: Repositories;
  pauseSeconds: number;
  /** The limit was chosen for this one backup. */
  isPauseChosen: boolean;
}

/** Returns undefined if all of the backup goes into its file. */
export function incrementalPlanOf(
  connections: DockerConnections,
  request: BackupRequest,
): IncrementalPlan | undefined {
  const settings = incrementalSettingsOf(connections.connection.incremental);
  const { repositories, scope } = request;
  const hasData = requestedParts(scope).some((part) => part === 'volumes' || part === 'dumps');
  if (settings === undefined || repositories === undefined || !hasData) return undefined;
  // A few files are read faster than restic starts.
  if (scope?.files !== undefined) return undefined;
  return {
    ...settings,
    repositories,
    pauseSeconds: pauseLimitOf(connections, request),
    isPauseChosen: request.answers?.[PAUSE_ANSWER] !== undefined,
  };
}

import { defined } from '../../core/util/defined';
import type { ErrorInfo } from '../../core/errors';
import { type Activity, recordActivity } from '../../core/operations/activity';
import type {
  RunContext,
  SnapshotFormat,
  DecryptionSecrets,
  ClusterDependencies,
} from '../../core/ports';
import type { OperationsOptions } from '../messages/workerMessages';
import { withClusterDependencies } from '../cluster/createClusterDependencies';
import { type ResolvedCluster, secretValues } from '../cluster/resolvedCluster';
import { openActivityFolder } from '../../host/state/activityFolder';
import { threadedFormat } from './threadedFormat';

/** A caller that wants to cancel a recorded operation passes the ID for its activity. */
export interface ActivityParams {
  activityId?: string | undefined;
}

/** The description of an operation in the activity log. */
interface ActivityDescription extends Pick<Activity, 'kind'> {
  subject?: string | undefined;
  /** A policy started it. */
  scheduled?: boolean | undefined;
}

type ClusterWork<P, T> = (deps: ClusterDependencies, params: P, context: RunContext) => Promise<T>;

/** What operations are built from: the activity log, the parts of a cluster, and threads. */
export type Runtime = ReturnType<typeof createRuntime>;

export function createRuntime(options: OperationsOptions) {
  const { activities: folder, workers } = options;
  const clock = { now: () => new Date() };
  const activities = openActivityFolder({ folder, clock, from: () => options.from });

  /** Runs work as an activity. If it is given a cluster instead of a name, that cluster's secrets are masked. */
  function record<T>(
    about: ActivityDescription & { id?: string | undefined; cluster: ResolvedCluster | string },
    context: RunContext,
    run: (context: RunContext) => Promise<T>,
    backupId?: (result: T) => string | undefined,
    failure?: (result: T) => ErrorInfo | undefined,
  ): Promise<T> {
    const { kind, id, cluster, subject, scheduled } = about;
    const [name, secrets] =
      typeof cluster === 'string' ? [cluster, []] : [cluster.connected.name, secretValues(cluster)];
    const more = { ...defined({ subject }), ...(scheduled === true && { scheduled }) };
    const activity = { kind, id, cluster: name, by: options.by, ...more };
    return recordActivity(activities, activity, secrets, context, run, backupId, failure);
  }

  /** An operation that works with the parts of a cluster. */
  function onCluster<P, T>(work: ClusterWork<P, T>) {
    return (params: P & { cluster: ResolvedCluster }, context: RunContext) =>
      withClusterDependencies(params.cluster, options, context.log, (deps) =>
        work(deps, params, context),
      );
  }

  /** As `onCluster`, and recorded as an activity. */
  function asActivity<P, T>(
    work: ClusterWork<P, T>,
    describe: (params: P) => ActivityDescription,
    backupId?: (result: T) => string | undefined,
    failure?: (result: T) => ErrorInfo | undefined,
  ) {
    return (params: P & ActivityParams & { cluster: ResolvedCluster }, context: RunContext) => {
      const about = { ...describe(params), id: params.activityId, cluster: params.cluster };
      return record(about, context, (c) => onCluster(work)(params, c), backupId, failure);
    };
  }

  /**
   * Parts that verify in another thread than the one that reads, encrypts and sends, if there are threads.
   *
   * @param decryption for a backup that is encrypted differently from the cluster's own
   */
  function threaded<P extends { format: SnapshotFormat }>(
    deps: P,
    decryption?: DecryptionSecrets,
  ): P {
    const format = workers === undefined ? deps.format : threadedFormat(deps.format, workers);
    return { ...deps, format, ...defined({ decryption }) };
  }

  return { options, activities, record, onCluster, asActivity, threaded };
}

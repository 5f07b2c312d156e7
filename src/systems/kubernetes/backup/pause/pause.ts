import type { ServerBackup } from '../../../../databases/backup/serverBackup';
import { ServerLocks } from '../../../../databases/backup/serverLocks';
import { matches } from '../../archive/selection';
import { type StoredVolume, volumeId } from '../../archive/storedData';
import { orRefusal, Refusal } from '../../cluster/cluster';
import { StepError } from '../../cluster/waitFor';
import { isExclusive } from '../../data/chosenClaims';
import type { DataRun } from '../../data/dataRun';
import { type ClaimName, claimNameOf } from '../../data/site/claimUsers';
import { usersOf } from '../../data/site/workloads';
import type { KubernetesObject } from '../../objects/object';
import { claimsOf, PODS } from '../../objects/pods';
import type { Settings } from '../../settings';
import { hasCommands, PodCommands } from './podCommands';
import { WorkloadStop } from './workloadStop';

/** Keeps programs from writing to some claims while their last changes are read. */
export interface Pause {
  readonly by: NonNullable<StoredVolume['pausedBy']>;
  begin(): Promise<void>;
  /** Call it after reading a claim, and before `end`. Returns false if a pod that writes to the claim is not paused. */
  covers(claim: ClaimName): Promise<boolean>;
  /** Call it in any case, also after a cancel. @throws if the pause ended too early, or could not be ended */
  end(): Promise<void>;
  /** Call it after `end`. @throws if a program does not run again */
  untilRunning?(): Promise<void>;
}

/** Claims that share a pod or a workload are read in one pause, so that they match each other. */
interface Group {
  by: Pause['by'];
  claims: KubernetesObject[];
  users: string[];
}

export function isStoppedClaim({ claims }: Settings, { namespace, claim }: ClaimName): boolean {
  return claims?.stop?.some((pattern) => matches(pattern, `${namespace}/${claim}`)) === true;
}

/** The stops come last, because they replace pods. */
export async function planPauses(
  run: DataRun,
  claims: readonly KubernetesObject[],
  servers: readonly ServerBackup[],
): Promise<{ claims: KubernetesObject[]; pause: Pause }[]> {
  const { cluster, settings } = run;
  const pods: KubernetesObject[] = [];
  for (const namespace of new Set(claims.map((one) => claimNameOf(one).namespace))) {
    // Without this right the claims can't be read either, which is reported for each.
    const listed = await orRefusal(cluster.list(PODS, namespace, hasCommands));
    if (!(listed instanceof Refusal)) pods.push(...listed);
  }
  const lockable = servers.filter(
    ({ needsPause, type }) => settings.pause && needsPause && type.hasLock,
  );
  const groupOf = async (object: KubernetesObject): Promise<Group | undefined> => {
    const name = claimNameOf(object);
    const { namespace, claim } = name;
    if (isStoppedClaim(settings, name)) {
      const users = await usersOf(cluster, name).catch((error: unknown) => {
        // The pause meets this again, and reports it.
        if (error instanceof StepError || error instanceof Refusal) return undefined;
        throw error;
      });
      if (users?.length === 0) return undefined;
      return { by: 'stop', claims: [object], users: users?.map(({ id }) => id) ?? [] };
    }
    const users = pods
      .filter((pod) => pod.metadata.namespace === namespace && claimsOf(pod).includes(claim))
      .map(({ metadata }) => `${namespace}/${metadata.name}`);
    if (isExclusive(object)) return undefined;
    if (users.length > 0) return { by: 'commands', claims: [object], users };
    const locked = lockable.flatMap(({ id, found }) =>
      found.places.includes(volumeId(name)) ? id : [],
    );
    return locked.length === 0 ? undefined : { by: 'lock', claims: [object], users: locked };
  };
  let groups: Group[] = [];
  for (const claim of claims) {
    const own = await groupOf(claim);
    if (own === undefined) continue;
    const related = groups.filter(({ users }) => users.some((one) => own.users.includes(one)));
    own.claims.unshift(...related.flatMap((one) => one.claims));
    own.users.push(...related.flatMap((one) => one.users));
    groups = [...groups.filter((one) => !related.includes(one)), own];
  }
  return groups
    .sort((a, b) => Number(a.by === 'stop') - Number(b.by === 'stop'))
    .map((group) => {
      const names = group.claims.map(claimNameOf);
      const pauses = {
        stop: () => new WorkloadStop(run, names),
        commands: () => new PodCommands(run, names),
        lock: () =>
          new ServerLocks(
            lockable.filter(({ id }) => group.users.includes(id)),
            run.context,
          ),
      };
      return { claims: group.claims, pause: pauses[group.by]() };
    });
}

// The checks before single objects are written. A restore and an undo both use them.
import { hasCode, toErrorInfo } from '../../../core/errors';
import type { PlanLine } from '../../../core/model/plan';
import {
  applicableLines,
  blocker,
  info,
  unlessAccepted,
  warning,
} from '../../../core/model/planLines';
import type { SnapshotReport } from '../../../core/ports';
import { ifDenied } from '../api/client';
import { objectPath } from '../contents/paths';
import { CLAIMS_OF_NEW_JOB, STICKY_CLAIMS } from '../needs';
import { otherClusterLines } from '../restore/plan';
import { readStatus } from '../status';
import { type Access, type LiveObject, MISSING, type NomadObject } from './object';

export interface CheckedObject extends LiveObject {
  /** It has an obstacle that the user has not accepted. `reason` says which. */
  cannot: boolean;
  /** The path of its namespace, if that must be created first. */
  missingNamespace?: string | undefined;
  /** It is a missing job with a sticky volume. */
  lacksClaims?: boolean | undefined;
}

/** A write or a deletion of a plan. */
export interface PlannedWrite extends Pick<CheckedObject, 'unplaced' | 'lacksClaims'> {
  path: string;
  kind: string;
  isDeleted?: boolean;
}

export class ObjectChecks {
  readonly #isMissing = new Map<string, boolean>();

  /** @param namespaceAt returns a namespace of the backup by its path */
  constructor(
    private readonly access: Access,
    private readonly namespaceAt: (path: string) => NomadObject | undefined,
    private readonly accepted: readonly string[] = [],
  ) {}

  /** @throws `nomad.denied`, so that a plan does not promise what the token may not do */
  async check(object: NomadObject): Promise<CheckedObject> {
    const missingNamespace = await this.#missingNamespace(object);
    const compared = await object
      .compare(this.access, missingNamespace === undefined)
      .catch((error: unknown) => asObstacle(error, object));
    const live = {
      ...compared,
      ...(object.hasStickyVolumes && { lacksClaims: compared.index === 0 }),
    };
    const { obstacle } = live;
    if (obstacle === undefined) return { ...live, missingNamespace, cannot: false };
    if (obstacle.code === undefined || !this.accepted.includes(obstacle.code))
      return { ...live, reason: obstacle.reason, cannot: true };
    const reason = `${obstacle.reason} ${live.reason ?? ''}`.trim();
    return { ...live, missingNamespace, reason, cannot: false };
  }

  /** @param backups the backups that the plan is made from */
  async planLines(
    writes: readonly PlannedWrite[],
    backups: readonly SnapshotReport[],
  ): Promise<PlanLine[]> {
    const status = await readStatus(this.access.client, this.access.signal);
    const otherCluster = backups.flatMap((backup) => otherClusterLines(backup, status));
    return [
      ...otherCluster.slice(0, 1),
      ...writeLines(writes).map((line) => unlessAccepted(line, this.accepted)),
    ];
  }

  async #missingNamespace({ namespace }: NomadObject): Promise<string | undefined> {
    if (namespace === undefined || namespace === 'default') return undefined;
    const path = objectPath('namespace', namespace);
    if (!this.#isMissing.has(path)) {
      // A token that may only write variables may not read their namespace.
      const live = await this.namespaceAt(path)?.compare(this.access, true).catch(ifDenied);
      this.#isMissing.set(path, live?.index === 0);
    }
    return this.#isMissing.get(path) === true ? path : undefined;
  }
}

/** An object that Nomad rejects, e.g. a job whose node pool is missing, does not stop the others. */
function asObstacle(error: unknown, object: NomadObject): LiveObject {
  if (!hasCode(error, /^nomad\.(serverError|refused)$/)) throw error;
  const { message } = toErrorInfo(error);
  return { ...MISSING, obstacle: { reason: object.mask?.(message) ?? message } };
}

function writeLines(writes: readonly PlannedWrite[]): PlanLine[] {
  const has = (...kinds: string[]) => writes.some(({ kind }) => kinds.includes(kind));
  const purges = writes.some(({ kind, isDeleted }) => kind === 'job' && isDeleted);
  const readAgain =
    'Each is read again just before it is changed. A change between these two requests would be lost.';
  return applicableLines(
    ...writes.map(
      ({ path, unplaced = [] }) =>
        unplaced.length > 0 &&
        warning(
          'nomad.notPlaced',
          `Nomad can't place all allocations of ${path} now`,
          `${unplaced.join(' ')} The job is still registered, and waits for a suitable node.`,
        ),
    ),
    ...writes.map(
      ({ path, lacksClaims = false }) =>
        lacksClaims &&
        blocker(STICKY_CLAIMS.code, `${path} may start without its data`, CLAIMS_OF_NEW_JOB, {
          acceptable: true,
        }),
    ),
    has('policy', 'namespace') &&
      info('nomad.readAgain', 'ACL policies and namespaces have no check-and-set', readAgain),
    purges && info('nomad.jobsReadAgain', 'Jobs are purged without check-and-set', readAgain),
    has('variable') &&
      info(
        'nomad.variablesInUse',
        'Tasks whose templates read these variables may restart',
        'The change_mode of each template decides that.',
      ),
  );
}

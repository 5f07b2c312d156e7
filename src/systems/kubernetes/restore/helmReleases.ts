import { isDeepStrictEqual } from 'node:util';
import type { ChangeResult } from '../../../core/model/model';
import type { PlanLine } from '../../../core/model/plan';
import { warning } from '../../../core/model/planLines';
import { shellWord } from '../../../text/escape';
import { groupBy } from '../../../core/util/groups';
import { objectAt, textAt, valueAt } from '../../shared/jsonValues';
import { listObjects } from '../api/list';
import type { KubernetesClient } from '../connection/client';
import { isReleaseRecord, releaseOf } from '../objects/helm';
import type { KubernetesObject } from '../objects/object';
import { uidOf } from '../cluster/cluster';
import { readRecord, writeRecord } from './rename/helmRecord';
import { isWritten, omit, type SourceObject, type Step } from './step';
import { MARK } from '../objects/marks';

interface History {
  namespace: string;
  name: string;
  /** The record that was in use when the backup was made. */
  restored: SourceObject;
  /** The cluster's records. Undefined if they can't be listed. */
  live: KubernetesObject[] | undefined;
  /** The cluster's last revision, if it is later than all in the backup. */
  later: number | undefined;
  /** The backup's last record, if Helm was still working on it. */
  pending: SourceObject | undefined;
}

const revisionOf = ({ metadata }: KubernetesObject) =>
  Number(textAt(metadata, 'labels', 'version')) || 0;
const isDeployed = ({ metadata }: KubernetesObject) =>
  textAt(metadata, 'labels', 'status') === 'deployed';

function byRelease<T extends SourceObject>(objects: readonly T[]): Map<string, T[]> {
  return groupBy(objects, ({ ref, object }) => {
    const release = releaseOf(ref, object);
    return release && `${release.namespace}/${release.name}`;
  });
}

/**
 * Helm takes the last revision as the current one, and a restore deletes none. This keeps the history valid, and says
 * how to make Helm agree with the restored objects. An undo deletes the later records, so it does not need this.
 */
export class HelmReleases {
  readonly #histories = new Map<string, History>();
  /** With the IDs of the written objects that they concern. */
  readonly #warnings: { ids: Set<string>; text: string }[] = [];

  constructor(
    private readonly client: KubernetesClient,
    private readonly kubeconfig: string | undefined,
  ) {}

  /**
   * Before planning: changes the chosen records that a later revision has superseded.
   *
   * @param records all of the backup, with at least their metadata
   */
  async adapt(
    sources: readonly SourceObject[],
    records: readonly SourceObject[],
    signal: AbortSignal,
  ): Promise<void> {
    const stored = byRelease(records);
    for (const [key, members] of byRelease(sources)) {
      const chosen = members.filter(({ ref }) => isReleaseRecord(ref));
      const all = [...chosen, ...(stored.get(key) ?? [])].sort(
        (a, b) => revisionOf(b.object) - revisionOf(a.object),
      );
      const [last] = all;
      const release = last && releaseOf(last.ref, last.object);
      if (last === undefined || release === undefined) continue;
      const { namespace, name } = release;
      const live: KubernetesObject[] = [];
      const refusal = await listObjects(
        this.client,
        { resource: last.resource, namespace, labelSelector: `owner=helm,name=${name}`, signal },
        (record) => void live.push(record),
      );
      const latest = Math.max(0, ...live.map(revisionOf));
      const later = latest > revisionOf(last.object) ? latest : undefined;
      const restored = all.find(({ object }) => isDeployed(object)) ?? last;
      const pending = textAt(last.object.metadata, 'labels', 'status')?.startsWith('pending-')
        ? last
        : undefined;
      this.#histories.set(key, {
        ...release,
        restored,
        later,
        pending,
        live: refusal ? undefined : live,
      });
      if (later !== undefined) for (const record of chosen) supersede(record, live);
    }
  }

  /** After planning: omits the records that would break a history, and returns the warnings. */
  review(steps: readonly Step[]): PlanLine[] {
    return [...byRelease(steps.filter(isWritten))].flatMap(([key, written]) => {
      const history = this.#histories.get(key);
      const problem = history && this.#reviewRelease(key, history, written);
      if (problem === undefined) return [];
      const ids = new Set(written.map(({ id }) => id));
      this.#warnings.push({ ids, text: problem.join('. ') });
      return warning('kubernetes.helmRevision', ...problem);
    });
  }

  /** Repeats each warning at one restored object of its release. */
  addWarnings(results: ChangeResult[]): ChangeResult[] {
    for (const { ids, text } of this.#warnings) {
      const first = results.find(({ id, result }) => result === 'done' && ids.has(id));
      if (first !== undefined) first.warning = [first.warning ?? [], text].flat().join(' ');
    }
    return results;
  }

  #reviewRelease(
    key: string,
    history: History,
    written: readonly Step[],
  ): [title: string, next: string] | undefined {
    const { live, later, restored, pending } = history;
    const revision = revisionOf(restored.object);
    if (live === undefined) {
      return [
        `The revisions of the Helm release ${key} can't be listed`,
        `Check that ${revision} is the last one: \`${this.#command('history', history)}\`.`,
      ];
    }
    const records = written.filter(({ ref }) => isReleaseRecord(ref));
    const names = new Set(records.map(({ ref }) => ref.name));
    const title = (current: number) => `Helm still records revision ${current} of ${key}`;
    const restoreAll = `To return to the backup's revision ${revision}, restore the whole release, and replace what differs.`;
    if (later !== undefined) {
      const canRollBack = names.has(restored.ref.name) || findSame(restored, live) !== undefined;
      const next = canRollBack
        ? `After the restore, run \`${this.#command('rollback', history, String(revision))}\`. That returns the whole release to revision ${revision}, and deletes the objects that Helm has added since.`
        : restoreAll;
      return [title(later), `An upgrade may bring its values back. ${next}`];
    }
    const kept = live.find((one) => isDeployed(one) && !names.has(one.metadata.name));
    if (kept === undefined || findSame(restored, [kept]) !== undefined) {
      if (pending === undefined || !names.has(pending.ref.name)) return undefined;
      return [
        `The Helm release ${key} comes back locked`,
        `Revision ${revisionOf(pending.object)} was in progress during the backup, so Helm refuses upgrades. After the restore, run \`${this.#command('rollback', history, String(revision))}\`.`,
      ];
    }
    for (const step of records) {
      if (isDeployed(step.wanted) || revisionOf(step.wanted) > revisionOf(kept))
        omit(step, `${title(revisionOf(kept))}. ${restoreAll}`);
    }
    return [`${title(revisionOf(kept))}, which is not the backup's current one`, restoreAll];
  }

  #command(verb: string, { name, namespace, restored }: History, ...rest: string[]): string {
    const flags = { namespace, 'kube-context': this.client.context, kubeconfig: this.kubeconfig };
    const options = Object.entries(flags).flatMap(([flag, value]) =>
      value === undefined ? [] : `--${flag} ${shellWord(value)}`,
    );
    const driver = restored.ref.resource === 'configmaps' ? ['HELM_DRIVER=configmap'] : [];
    return [...driver, 'helm', verb, shellWord(name), ...rest, ...options].join(' ');
  }
}

/** A release that was installed again uses the same numbers for other revisions. */
function findSame(record: SourceObject, live: readonly KubernetesObject[]) {
  const found = live.find(({ metadata }) => metadata.name === record.ref.name);
  if (found === undefined) return undefined;
  if (!('data' in record.object)) {
    // A restored record has another UID, but keeps the time at which Helm wrote it.
    const [ours, theirs] = [record.object, found].map(
      ({ metadata }) =>
        textAt(metadata, 'labels', 'modifiedAt') ?? textAt(metadata, 'labels', 'createdAt'),
    );
    const isSame = uidOf(found) === uidOf(record.object) || (ours !== undefined && ours === theirs);
    return isSame ? found : undefined;
  }
  const [ours, theirs] = [record.object, found].map((object) => {
    const release = readRecord({ ...record, object });
    return [['config'], ['manifest'], ['info', 'last_deployed']].map((path) =>
      valueAt(release, ...path),
    );
  });
  return isDeepStrictEqual(ours, theirs) ? found : undefined;
}

function supersede(record: SourceObject, live: readonly KubernetesObject[]): void {
  const { object } = record;
  const same = findSame(record, live);
  if (same !== undefined) {
    const labels = Object.entries(objectAt(same.metadata, 'labels'));
    object.metadata['labels'] = Object.fromEntries(labels.filter(([key]) => key !== MARK));
    object['data'] = objectAt(same, 'data');
    return;
  }
  const release = isDeployed(object) ? readRecord(record) : undefined;
  if (release === undefined) return;
  objectAt(object.metadata, 'labels')['status'] = 'superseded';
  objectAt(release, 'info')['status'] = 'superseded';
  writeRecord(record, release);
}

import { scrypt } from 'node:crypto';
import { basename } from 'node:path';
import { promisify } from 'node:util';
import { coreErrors } from '../../../../core/errors';
import type { RestoreChoices } from '../../../../core/model/model';
import type { PlanLine } from '../../../../core/model/plan';
import { applicableLines, blocker, info, warning } from '../../../../core/model/planLines';
import { counted, truncatedListText } from '../../../../text/figures';
import { isObject, type Json, objectAt, omitKeys, valueAt } from '../../../shared/jsonValues';
import type { StoredData } from '../../archive/storedData';
import { patchedFields } from '../../cluster/differences';
import { isReleaseRecord, releaseOf } from '../../objects/helm';
import { asStarted } from '../../objects/marks';
import type { KubernetesObject } from '../../objects/object';
import { isMadeByCluster } from '../resources/clusterOwn';
import { isWritten, type SourceObject, type Step } from '../step';
import { PatchProblem } from './errors';
import { withIdleHistory } from './history';
import { type Patch, readPatchFile } from './patchFile';

const UNMATCHED = 'kubernetes.patchUnmatched';
const IDENTITY = [['apiVersion'], ['kind'], ['metadata', 'name'], ['metadata', 'namespace']];

/** The patches of one restore plan. Without a file, they change nothing. */
export class Patches {
  readonly #matched = new Set<Patch>();
  readonly #failures = new Map<Patch, { reason: string; ids: string[] }>();

  private constructor(
    private readonly given: RestoreChoices,
    private readonly patches: readonly Patch[] = [],
    /** With the fingerprint, so that the restore writes what the plan has shown. */
    readonly choices = given,
  ) {}

  /** @throws `core.planChanged` if the choices have the fingerprint of other patches; `patch.*` */
  static async read(choices: RestoreChoices): Promise<Patches> {
    const { file, fingerprint: expected } = choices.patch ?? {};
    if (file === undefined) return new Patches(choices);
    const { patches, texts } = await readPatchFile(file);
    // Records and plans have it, so it is slow to compute: nobody can try out the passwords in a patch.
    const hash = (await promisify(scrypt)(JSON.stringify(texts), 'patches', 16)) as Buffer;
    const fingerprint = hash.toString('hex');
    if (expected !== undefined && expected !== fingerprint) {
      throw coreErrors.planChanged({
        message: `The patches in ${file} are not those that this restore was planned with. Nothing was changed.`,
        next: 'Use the earlier patches, or plan a new restore with these.',
      });
    }
    return new Patches(choices, patches, { ...choices, patch: { file, fingerprint } });
  }

  /** Call it before namespaces are renamed: targets have the names in the backup. */
  apply(sources: SourceObject[]): SourceObject[] {
    if (this.patches.length === 0) return sources;
    return withIdleHistory(
      sources.map((source) => this.#patched(source)),
      sources,
    );
  }

  /** The pod that loads a dump has the image in the backup if no workload has another one. */
  applyToDumps(stored: StoredData | undefined): void {
    for (const { database } of [...(stored?.dumps ?? []), ...(stored?.logs ?? [])]) {
      if (!database) continue;
      for (const patch of this.patches)
        database.image.name = patch.image?.(database.image.name) ?? database.image.name;
    }
  }

  #patched(source: SourceObject): SourceObject {
    const { id, ref } = source;
    if (isMadeByCluster(source) || isReleaseRecord(ref)) return source;
    const original = asStarted(source.object);
    let object = original;
    for (const patch of this.patches) {
      try {
        const result = patch.apply({ ...source, object });
        if (result === undefined) continue;
        object = checked(result, object);
      } catch (error) {
        if (!(error instanceof PatchProblem)) throw error;
        const failure = this.#failures.get(patch) ?? { reason: error.message, ids: [] };
        failure.ids.push(id);
        this.#failures.set(patch, failure);
      }
      this.#matched.add(patch);
    }
    const patched = object === original ? [] : patchedFields(ref, original, object);
    return patched.length === 0 ? source : { ...source, object, patched };
  }

  lines(steps: readonly Step[]): PlanLine[] {
    const { patch, accept = [] } = this.given;
    if (patch === undefined) return [];
    if (patch.file === undefined) {
      const next =
        'Give the same file again: add --kustomize, or select it under the choices of the plan.';
      return [blocker('kubernetes.patchNeeded', 'This restore was begun with patches', next)];
    }
    const patched = steps.filter((step) => step.patched);
    const written = patched.filter(isWritten);
    const unmatched = this.patches.filter((one) => !this.#matched.has(one)).map(({ name }) => name);
    // With a fingerprint, a plan was confirmed before. Finishing it may need only some of its objects.
    const isAccepted = accept.includes(UNMATCHED) || patch.fingerprint !== undefined;
    return applicableLines(
      ...[...this.#failures].map(([{ name }, { reason, ids }]) =>
        blocker(
          'kubernetes.patchFailed',
          `${name} fails on ${truncatedListText(ids, 3)}: ${reason}`,
          'Correct the patch, narrow its target, or leave out these objects.',
        ),
      ),
      unmatched.length > 0 &&
        (isAccepted ? warning : blocker)(
          UNMATCHED,
          `No chosen object matches ${truncatedListText(unmatched)}`,
          'Use the names in the backup, also for a namespace that you rename. Patches skip what a controller makes.',
          { acceptable: true },
        ),
      info(
        'kubernetes.patched',
        `The patches in ${basename(patch.file)} change ${counted(patched.length, 'object')}`,
        written.length < patched.length
          ? `Of these, ${counted(patched.length - written.length, 'is', 'are')} not written.`
          : undefined,
      ),
      helmWarning(written),
    );
  }
}

function checked(result: Json, before: KubernetesObject): KubernetesObject {
  if (result === null) throw new PatchProblem("a patch can't delete an object");
  const changed = IDENTITY.find((path) => valueAt(result, ...path) !== valueAt(before, ...path));
  if (changed) throw new PatchProblem(`a patch can't change ${changed.join('.')}`);
  const object = result as KubernetesObject;
  const { stringData } = object;
  if (!isObject(stringData) || object['kind'] !== 'Secret') return object;
  // The server does the same, and comparisons need what it stores.
  const encoded = Object.entries(stringData).map(([key, text]): [string, string] => {
    if (typeof text !== 'string') throw new PatchProblem(`stringData.${key} must be in quotes`);
    return [key, Buffer.from(text).toString('base64')];
  });
  const data = { ...objectAt(object, 'data'), ...Object.fromEntries(encoded) };
  return { ...omitKeys(object, 'stringData'), metadata: object.metadata, data };
}

function helmWarning(written: readonly Step[]): PlanLine | false {
  const releases = new Set(
    written.flatMap(({ ref, object }) => {
      const release = releaseOf(ref, object);
      return release ? `${release.namespace}/${release.name}` : [];
    }),
  );
  return (
    releases.size > 0 &&
    warning(
      'kubernetes.patchedRelease',
      `Helm does not record the patches of ${truncatedListText([...releases])}`,
      'An upgrade or a rollback brings the old values back. Put the same changes into the values of the release.',
    )
  );
}

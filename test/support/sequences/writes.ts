import assert from 'node:assert/strict';
import { PLACES } from './files';
import type { Step } from './steps';
import type { Observation } from './world';

export const pathsOf = (write: string): string[] => PLACES.map((place) => `${place}/${write}`);

const isInSafetyBackup = (path: string, { backups }: Observation) =>
  backups.some(({ isSafety, files }) => isSafety && path in files);

/** Follows each acknowledged write: it is in the cluster, or a plan has shown its place and a safety backup has it. */
export class Writes {
  /** The paths that are in the cluster. */
  readonly live = new Set<string>();
  /** The paths that a restore has replaced, until a policy gives up their safety backup. */
  private readonly replaced = new Set<string>();
  /** The paths that some backup must have, until a policy gives them up. */
  private readonly saved = new Set<string>();
  /** Whether a write has ever left the cluster. */
  hasLostAny = false;

  acknowledge(write: string): void {
    for (const path of pathsOf(write)) this.live.add(path);
  }

  /**
   * Only the user gives up writes: by deleting the places, or by a policy that prunes what a completed restore has
   * replaced.
   *
   * @param needed what an unfinished restore may have replaced, which no policy gives up
   * @returns the paths that the step has replaced
   */
  follow(
    { kind }: Step,
    shown: readonly string[],
    after: Observation,
    needed: ReadonlySet<string> | undefined,
  ): string[] {
    const gone = [...this.live].filter((path) => !(path in after.files));
    const isInBackup = (path: string) => after.backups.some(({ files }) => path in files);
    for (const path of gone) {
      this.hasLostAny = true;
      this.live.delete(path);
      if (kind === 'removeWithPlaces' && !isInBackup(path)) continue;
      this.saved.add(path);
      if (kind === 'removeWithPlaces') continue;
      assert.ok(shown.includes(path.charAt(0)), `No plan has shown that ${path} is replaced.`);
      this.replaced.add(path);
    }
    for (const path of this.saved) {
      const isBack = path in after.files;
      const mayBePruned = kind === 'prune' && needed?.has(path) !== true;
      if (isBack) this.live.add(path);
      if (isBack || (mayBePruned && !isInBackup(path))) this.saved.delete(path);
      else assert.ok(isInBackup(path), `The write ${path} is lost.`);
      if (isBack || (kind === 'prune' && !isInSafetyBackup(path, after)))
        this.replaced.delete(path);
    }
    for (const path of this.replaced)
      assert.ok(isInSafetyBackup(path, after), `The write ${path} is in no safety backup.`);
    return kind === 'removeWithPlaces' ? [] : gone;
  }
}

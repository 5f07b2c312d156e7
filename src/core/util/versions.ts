import coerce from 'semver/functions/coerce.js';
import SemVer from 'semver/classes/semver.js';

const NO_VERSION = new SemVer('0.0.0');

/** Takes the first numbers in a text, without a suffix such as `+ent`. `loose` accepts Docker's 18.09. */
const versionIn = (text: string | undefined) => coerce(text, { loose: true }) ?? NO_VERSION;

/** Below 0 if the first version is older. A missing number counts as 0. */
export function compareVersions(a: string | undefined, b: string | undefined): number {
  return versionIn(a).compareMain(versionIn(b));
}

/** As `compareVersions`, but without the patch version. */
export function compareMinorVersions(a: string | undefined, b: string | undefined): number {
  const [left, right] = [versionIn(a), versionIn(b)];
  return left.major - right.major || left.minor - right.minor;
}

export function isAtLeast(version: string | undefined, oldest: string): boolean {
  return compareVersions(version, oldest) >= 0;
}

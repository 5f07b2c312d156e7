// Not semver's `coerce`: it would load with `status` and the extension's activation, which tests keep small.

/** Takes the first numbers in a text, without a suffix such as `+ent`. A missing number counts as 0. */
function versionIn(text = '') {
  const [, major = 0, minor = 0, patch = 0] = /(\d+)(?:\.(\d+))?(?:\.(\d+))?/.exec(text) ?? [];
  return { major: Number(major), minor: Number(minor), patch: Number(patch) };
}

/** Below 0 if the first version is older. */
export function compareVersions(a: string | undefined, b: string | undefined): number {
  return Math.sign(compareMinorVersions(a, b) || versionIn(a).patch - versionIn(b).patch);
}

/** As `compareVersions`, but without the patch version. */
export function compareMinorVersions(a: string | undefined, b: string | undefined): number {
  const [left, right] = [versionIn(a), versionIn(b)];
  return left.major - right.major || left.minor - right.minor;
}

export function isAtLeast(version: string | undefined, oldest: string): boolean {
  return compareVersions(version, oldest) >= 0;
}

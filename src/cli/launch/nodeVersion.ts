/** The same version as `engines.node` in package.json. */
const OLDEST = { major: 20, minor: 19 };

/** Returns what to print if this version of Node.js is too old. */
export function oldNodeMessage(version: string): string | undefined {
  const [major = 0, minor = 0] = version.split('.').map(Number);
  if (major > OLDEST.major || (major === OLDEST.major && minor >= OLDEST.minor)) return undefined;
  return `Error: Cluster Backup does not run on Node.js ${version}: install Node.js ${OLDEST.major}.${OLDEST.minor} or newer.\n`;
}

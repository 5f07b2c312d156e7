/** What the `version` of a manifest says about its backup. */
interface FormatFeatures {
  /**
   * Where its volumes and dumps are. `inRepositoriesIfAny`: a cluster without any has this version too.
   * `inFileIfRead`: an import has this version too, until it is read to its end.
   */
  data: 'inFile' | 'inFileIfRead' | 'inRepositories' | 'inRepositoriesIfAny';
  /** Set for a safety backup that has only what a restore has changed. */
  savedPart?: 'tables' | 'files' | 'objects';
}

export const SOME_TABLES_VERSION = 10;
export const SOME_FILES_VERSION = 11;
export const SOME_OBJECTS_VERSION = 14;

/** A release leaves a backup with a version that it does not know alone. See docs/reference/manifest.md. */
const FEATURES = {
  1: { data: 'inFileIfRead' },
  2: { data: 'inFileIfRead' },
  3: { data: 'inRepositories' },
  4: { data: 'inRepositories' },
  5: { data: 'inFile' },
  6: { data: 'inRepositoriesIfAny' },
  7: { data: 'inRepositoriesIfAny' },
  8: { data: 'inFile' },
  9: { data: 'inRepositoriesIfAny' },
  [SOME_TABLES_VERSION]: { data: 'inFile', savedPart: 'tables' },
  [SOME_FILES_VERSION]: { data: 'inFile', savedPart: 'files' },
  12: { data: 'inFile' },
  13: { data: 'inRepositoriesIfAny' },
  [SOME_OBJECTS_VERSION]: { data: 'inFile', savedPart: 'objects' },
} satisfies Record<number, FormatFeatures>;

type ManifestVersion = keyof typeof FEATURES;

export const MANIFEST_VERSIONS = Object.keys(FEATURES).map(Number) as ManifestVersion[];
export const NEWEST_MANIFEST_VERSION = Math.max(...MANIFEST_VERSIONS);

export function featuresOf(version: ManifestVersion = 1): FormatFeatures {
  return FEATURES[version];
}

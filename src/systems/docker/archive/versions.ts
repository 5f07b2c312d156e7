import { SOME_FILES_VERSION } from '../../../core/model/formatVersions';

/** Where an archive of one version has its contents. docs/reference/swarm-format.md says what each version has added. */
interface ArchiveLayout {
  /** Before or after the other contents in the file, or not in the file. */
  images: 'first' | 'last' | 'inRepositories';
  /** Set if volumes, folders and dumps are in repositories: the version that it has when it is exported as one file. */
  exportedAs?: 2 | 5 | 8 | typeof ONE_FILE_VERSION;
  /** Its pieces are not compressed, and have no `.gz`. */
  hasPlainPieces?: true;
}

export const ONE_FILE_VERSION = 12;
const INCREMENTAL_VERSION = 13;
const IMAGES_IN_FILE_VERSION = 3;

const LAYOUTS = {
  1: { images: 'last', hasPlainPieces: true },
  2: { images: 'last' },
  [IMAGES_IN_FILE_VERSION]: { images: 'last', exportedAs: 2 },
  4: { images: 'inRepositories', exportedAs: 2 },
  5: { images: 'first' },
  6: { images: 'inRepositories', exportedAs: 5 },
  8: { images: 'first' },
  9: { images: 'inRepositories', exportedAs: 8 },
  [SOME_FILES_VERSION]: { images: 'last' },
  [ONE_FILE_VERSION]: { images: 'first' },
  [INCREMENTAL_VERSION]: { images: 'inRepositories', exportedAs: ONE_FILE_VERSION },
} as const satisfies Record<number, ArchiveLayout>;

type ArchiveVersion = keyof typeof LAYOUTS;

export const ARCHIVE_VERSIONS = Object.keys(LAYOUTS).map(Number) as ArchiveVersion[];
export const NEWEST_VERSION = Math.max(...ARCHIVE_VERSIONS);

export function layoutOf({ version }: { version: ArchiveVersion }): ArchiveLayout {
  return LAYOUTS[version];
}

export function isIncremental(manifest: { version: ArchiveVersion }): boolean {
  return layoutOf(manifest).exportedAs !== undefined;
}

/** Returns the version of a new archive with this layout. */
export function versionFor(has: {
  onlySomeFiles: boolean;
  repositories: boolean;
  imagesInRepositories: boolean;
}): ArchiveVersion {
  if (has.onlySomeFiles) return SOME_FILES_VERSION;
  if (!has.repositories) return ONE_FILE_VERSION;
  return has.imagesInRepositories ? INCREMENTAL_VERSION : IMAGES_IN_FILE_VERSION;
}

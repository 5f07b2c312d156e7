import * as z from 'zod';
import type { RunContext } from '../../core/ports';
import { compareVersions } from '../../core/util/versions';
import { callEngine } from '../docker/engine/callEngine';
import type { DockerEngine } from '../docker/engine/engine';

/** The parts of a UCP version. */
interface VersionParts {
  major: number;
  minor: number;
  patch: number;
}

/** Parses `3.2.6`. Returns undefined for an invalid version. */
export function parseVersion(version: string): VersionParts | undefined {
  const match = /^(\d{1,4})\.(\d{1,4})\.(\d{1,4})(?:[-+.][\w.+-]{1,40})?$/.exec(version);
  if (match === null) return undefined;
  const [, major, minor, patch] = match;
  return { major: Number(major), minor: Number(minor), patch: Number(patch) };
}

/** First patch of 3.1, 3.2 and 3.3 that Mirantis published under its own name (Mirantis/launchpad, mke_config.go). */
const FIRST_MIRANTIS_PATCH: Readonly<Record<number, number>> = { 1: 15, 2: 8, 3: 2 };

/** The vendor's repository of the image of a version. */
export function vendorRepository({ major, minor, patch }: VersionParts): string {
  const isRenamed = major >= 3 && (minor > 3 || patch >= (FIRST_MIRANTIS_PATCH[minor] ?? Infinity));
  return isRenamed ? 'mirantis/ucp' : 'docker/ucp';
}

/**
 * Returns the image repository for a version, or undefined if it is not a version of UCP 2 or 3.
 *
 * @param image the configured repository, if it is not the vendor's
 */
export function repositoryFor(version: string, image: string | undefined): string | undefined {
  const parts = parseVersion(version);
  if (parts === undefined || ![2, 3].includes(parts.major)) return undefined;
  return image ?? vendorRepository(parts);
}

/** A UCP image on an engine. */
export interface UcpImage {
  /** As the engine names it: `docker/ucp:3.2.6`. */
  reference: string;
  version: string;
}

const imagesSchema = z.array(z.looseObject({ RepoTags: z.array(z.string()).nullish() })).nullable();

/**
 * Lists the UCP images on an engine, oldest first.
 *
 * @param repositoryOf returns the expected repository for a version, or undefined if it is not a UCP version
 */
export async function listUcpImages(
  engine: DockerEngine,
  repositoryOf: (version: string) => string | undefined,
  { signal }: Pick<RunContext, 'signal'>,
): Promise<UcpImage[]> {
  const images = await callEngine(
    engine,
    (docker) => docker.listImages(),
    { purpose: 'list its images', signal },
    imagesSchema,
  );
  const references = (images ?? []).flatMap(({ RepoTags }) => RepoTags ?? []);
  return references
    .flatMap((reference) => {
      // A registry may have a port.
      const at = reference.lastIndexOf(':');
      const version = reference.slice(at + 1);
      const isUcpImage =
        parseVersion(version) !== undefined && repositoryOf(version) === reference.slice(0, at);
      return isUcpImage ? [{ reference, version }] : [];
    })
    .sort((a, b) => compareVersions(a.version, b.version));
}

/* The spec of a service without a digest does not say which build of its tag runs. Only its containers do. */
import * as z from 'zod';
import { defined } from '../../../core/util/defined';
import { textAt } from '../../shared/jsonValues';
import type { Definition } from '../archive/layout';
import type { ListedContainer } from '../engine/apiSchemas';
import { withTag } from '../engine/imageNames';
import type { ImageIdentity } from './engineImages';

/** The member that is added to a service's definition. Earlier backups lack it. */
const BUILDS = 'Builds';
const IMAGE_ID = /^sha256:/;

const buildSchema = z.object({
  Id: z.string(),
  /** Whether the tag refers to it. In a backup: whether it is the image that is saved under the tag. */
  IsTagged: z.boolean(),
  /** Only in a running cluster. */
  Node: z.string().optional(),
  Manifest: z.string().optional(),
  /** Only in a backup, unless the image was gone. */
  Fingerprint: z.string().optional(),
  Created: z.number().optional(),
});
export type Build = z.infer<typeof buildSchema>;

/** Returns the image name of a service, if another build can take that name. */
export function tagOf({ kind, value }: Definition): string | undefined {
  const name = textAt(value, 'Spec', 'TaskTemplate', 'ContainerSpec', 'Image');
  return kind !== 'service' || name?.includes('@') || IMAGE_ID.test(name ?? '') ? undefined : name;
}

export function buildsOf(service: Definition | undefined): Build[] {
  return z.array(buildSchema).safeParse(service?.value[BUILDS]).data ?? [];
}

export function withBuilds(service: Definition, builds: readonly Build[]): Definition {
  if (service.kind !== 'service') return service;
  const { [BUILDS]: _, ...value } = service.value;
  return { ...service, value: builds.length > 0 ? { ...value, [BUILDS]: builds } : value };
}

export function identityOf({ Id, Fingerprint, Created }: Build): ImageIdentity {
  return { id: Id, digests: [], fingerprint: Fingerprint, created: Created };
}

/** A tag refers to one image on a node. If services have different builds, it gets those of the newest. */
export function newestBuilds(ofServices: readonly Build[][]): Build[] {
  const created = (builds: Build[]) => Math.max(-1, ...builds.map(({ Created = 0 }) => Created));
  return ofServices.toSorted((a, b) => created(b) - created(a))[0] ?? [];
}

/** Adds to a service the builds that its tasks run. */
export function withRunningBuilds(
  service: Definition,
  listings: readonly { node: string; listed: readonly ListedContainer[] }[],
): Definition {
  const tag = tagOf(service);
  if (tag === undefined) return service;
  const builds = listings.flatMap(({ node, listed }) =>
    listed.flatMap((container): Build[] => {
      const { State = '', Labels, Image = '' } = container;
      const Id = textAt(container, 'ImageID');
      const isOwn = Labels?.['com.docker.swarm.service.id'] === service.value.ID;
      if (Id === undefined || !isOwn || !/^(running|paused)$/.test(State)) return [];
      // A list has the image's ID in place of a name that has moved (moby daemon/list.go, `refreshImage`).
      const IsTagged = !IMAGE_ID.test(Image);
      if (IsTagged && withTag(Image) !== withTag(tag)) return [];
      const Manifest = textAt(container, 'ImageManifestDescriptor', 'digest');
      return [{ Id, IsTagged, Node: node, ...defined({ Manifest }) }];
    }),
  );
  return withBuilds(service, [...new Map(builds.map((b) => [`${b.Node} ${b.Id}`, b])).values()]);
}

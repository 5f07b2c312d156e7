import { listText } from '../../../text/figures';
import { mountedFolderFolder, volumeFolder, type Definition } from '../archive/layout';
import { machinePathOf } from '../objects/folders/folder';

/** Returns where the archive stores the content of a volume or a mounted folder. */
export function contentFolderOf({ kind, node = '', name }: Definition): string {
  return kind === 'folder' ? mountedFolderFolder(node, name) : volumeFolder(node, name);
}

/** Formats volumes and mounted folders of one node: `volumes data and log, and /srv/shop/db on node1`. */
export function contentsText(contents: readonly Definition[]): string {
  const node = contents[0]?.node;
  const volumes = contents.flatMap(({ kind, name }) => (kind === 'folder' ? [] : name));
  const paths = contents.filter(({ kind }) => kind === 'folder').map(machinePathOf);
  const texts = [
    ...(volumes.length === 0
      ? []
      : [`volume${volumes.length === 1 ? '' : 's'} ${listText(volumes)}`]),
    ...(paths.length === 0 ? [] : [listText(paths)]),
  ];
  return `${texts.join(', and ')}${node === undefined ? '' : ` on ${node}`}`;
}

/** Formats an object: `volume data on node1`, `/srv/shop/db on node1`. */
export function objectText(one: { kind: string; name: string; node?: string | undefined }): string {
  const name = one.kind === 'folder' ? machinePathOf(one) : `${one.kind} ${one.name}`;
  return one.node ? `${name} on ${one.node}` : name;
}

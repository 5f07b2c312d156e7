import { skimText } from '../../core/util/textEncoding';
import type { FormatInfo } from '../../core/ports';
import { nameField } from '../../archives/tar/tarHeaders';
import { DOCKER_EXTENSION } from './typeNames';
import { MANIFEST_MEMBER, SWARM_EXTENSION } from './archive/layout';

/** Any field of a service may come first, because tools such as jq reorder them. */
const SERVICE_LIST_START =
  /^[\s[]*\{\s*"(ID|Version|(Cre|Upd)atedAt|(Previous)?Spec|Endpoint|(Update|Service|Job)Status)"\s*:[^]*"TaskTemplate"\s*:/;

/** The file format of both cluster types. See layout.ts. */
export const archiveFiles: FormatInfo = {
  id: 'swarm',
  ending: DOCKER_EXTENSION,
  otherEndings: [SWARM_EXTENSION],
  packing: 'tar',
  fallbackFor: [],
  editors: ['clusterBackup.swarmArchive'],
  identify(head) {
    const isOurs =
      nameField(head) === MANIFEST_MEMBER &&
      /^\s*\{\s*"format":\s*"cluster-backup\/swarm"/.test(head.toString('utf8', 512, 1024));
    if (!isOurs) return undefined;
    const hasSwarm = /"swarm":\s*\{/.test(head.toString('utf8', 512, 2048));
    return { id: 'swarm', title: hasSwarm ? 'Swarm backup' : 'Docker backup' };
  },
  mayBeDamaged: (head) =>
    /cluster-backup\/swarm|^manifest\.json\0([^]{0,1024}$|[^]*"definitions")/.test(
      head.toString('latin1', 0, 8192),
    ),
  vendorFile: {
    matches: (head) => SERVICE_LIST_START.test(skimText(head)),
    toBackup: async (file) => (await import('./archive/serviceList')).archiveOfServiceList(file),
  },
  load: async () => (await import('./snapshotFormat')).swarmFormat,
};

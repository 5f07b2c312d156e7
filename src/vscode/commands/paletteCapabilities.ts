import { lostFilesOf } from '../../core/backups/lostBackups';
import { offersPermission, type Permission } from '../../core/config/permissions';
import { newestDatabases } from '../store/savedDatabases';
import { bucketsOf, copyTargets } from '../store/copyLocations';
import { canPrune } from '../store/pruning';
import type { ClusterEntry } from '../store/clusterStore';
import { backupFolderLabels, restoresFromBackupFolder } from '../../sheets/backupFolder';

type ClusterInfo = Pick<ClusterEntry, 'config' | 'definition' | 'backups' | 'vanished' | 'server'>;

/** Whether a configuration names a stored secret anywhere. `secretNeeds` would load the schemas at activation. */
function refersToSecret(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return false;
  return 'secret' in value || Object.values(value).some(refersToSecret);
}

export function lacksPermission(field: Permission): (entry: ClusterInfo) => boolean {
  return ({ config, definition }) =>
    offersPermission(definition, field) && !config.connection[field];
}

/**
 * Keywords that the `when` clauses of the palette and of menus look for in `contextKeys.can`. No keyword may be a substring of
 * another.
 */
export const PALETTE_CAPABILITIES = {
  cluster: () => true,
  secret: ({ config }) => refersToSecret(config),
  recover: ({ definition }) => definition.capabilities.recovery !== undefined,
  prune: canPrune,
  restore: ({ definition }) =>
    restoresFromBackupFolder(definition) || definition.capabilities.hosted?.restore !== undefined,
  rollBack: ({ definition }) => definition.capabilities.contents?.rollsBack !== undefined,
  byName: ({ definition }) => definition.capabilities.secretByName !== undefined,
  copies: (entry) => copyTargets(entry).length > 0,
  inside: ({ definition, backups }) =>
    definition.capabilities.inside !== undefined && backups.length > 0,
  undo: ({ definition }) => definition.capabilities.undo !== undefined,
  browse: ({ definition }) => definition.capabilities.inside !== undefined,
  rehearse: ({ definition }) =>
    definition.loadRehearsal !== undefined ||
    definition.capabilities.hosted?.rehearse !== undefined,
  query: ({ backups }) => backups.some(({ files }) => files[0].manifest.databases !== undefined),
  tables: ({ backups }) => newestDatabases(backups).some(({ canBeLoaded }) => canBeLoaded),
  download: ({ definition }) => definition.capabilities.hosted?.download !== undefined,
  backupFolder: ({ definition }) => backupFolderLabels(definition) !== undefined,
  mounts: ({ definition }) => definition.capabilities.folders !== undefined,
  dumps: ({ definition }) => definition.capabilities.databases !== undefined,
  vanished: (entry) => lostFilesOf(entry).length > 0,
  passphrase: ({ config: { encryption } }) => encryption !== 'none' && 'passphrase' in encryption,
  recipient: ({ config: { policy } }) =>
    Boolean(policy?.notices?.length) || policy?.heartbeat !== undefined,
  bucket: (entry) => bucketsOf(entry).length > 0,
  server: ({ server }) => server !== undefined,
  relay: lacksPermission('relay'),
  oneFile: lacksPermission('incremental'),
  values: lacksPermission('secretValues'),
} satisfies Record<string, (entry: ClusterInfo) => boolean>;

/** Returns the keywords of all that the configured clusters support, so that the palette offers only those commands. */
export function paletteCapabilitiesOf(entries: readonly ClusterInfo[], isEmpty = false): string {
  // A new user finds every feature, and each of them offers to add a cluster.
  if (isEmpty) return Object.keys(PALETTE_CAPABILITIES).join(' ');
  const supported = new Set(entries.flatMap(keywordsOf));
  return Object.keys(PALETTE_CAPABILITIES)
    .filter((word) => supported.has(word))
    .join(' ');
}

const lastKeywords = new WeakMap<ClusterInfo, { inputs: unknown[]; words: string[] }>();

/** Each listing of one cluster would otherwise go through the backups of all. */
function keywordsOf(entry: ClusterInfo): string[] {
  const inputs = [entry.config, entry.backups, entry.vanished];
  const last = lastKeywords.get(entry);
  if (last?.inputs.every((input, at) => input === inputs[at])) return last.words;
  const words = Object.entries(PALETTE_CAPABILITIES).flatMap(([word, can]) =>
    can(entry) ? word : [],
  );
  lastKeywords.set(entry, { inputs, words });
  return words;
}

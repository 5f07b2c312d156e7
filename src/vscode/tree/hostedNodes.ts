import { hostedPolicyBackup } from '../../core/policy/hostedPolicy';
import { newestRestorable } from '../../core/backups/restorable';
import type { ErrorInfo } from '../../core/errors';
import type { HostedBackup, HostedPart, HostedRestore, HostedState } from '../../core/model';
import { applicableEntries } from '../../core/sheet';
import { commands } from '../../ids';
import { hostedRow, hostedPartRow } from '../../sheets/hosted';
import { ageText } from '../../text/figures';
import { HostedRetentionCache } from '../pruning';
import type { HostedListingState, HostedStore } from '../store/onDemandStore';
import type { ClusterEntry } from '../store/clusterStore';
import { contextValue, errorNode, noteNode, paginate } from './nodes';
import type { SheetNode } from './nodes';

type Listings = Pick<HostedStore, 'of' | 'open' | 'close'>;

const decisions = new HostedRetentionCache();

/** The heading of the backups on the platform. They are loaded while it is expanded. */
export function hostedGroupNode(entry: ClusterEntry, listings: Listings): SheetNode {
  const { title = '', covers, restore } = entry.definition.capabilities.hosted ?? {};
  const id = `group:${entry.key}:hosted`;
  return {
    kind: 'hostedGroup',
    id,
    entry,
    menu: contextValue('backups', { platform: true, restores: restore !== undefined }),
    sheet: () => ({
      title,
      icon: 'server',
      subtitle: covers,
      screenReaderTitle: `Backups ${title.toLowerCase()} of ${entry.config.name}`,
      screenReaderHint: covers,
      words: listingSummary(listings.of(entry)),
    }),
    children() {
      listings.open(entry, id);
      const rows = listingNodes(entry, id, listings.of(entry));
      return covers === undefined ? rows : [noteNode(id, 'info', covers), ...rows];
    },
    onCollapse: () => listings.close(entry, id),
  };
}

/**
 * Whether the configuration or version simply has no such backups, which is not a failure. A refused login is a failure
 * that can be retried.
 */
export function isUnavailable({ category, code }: ErrorInfo): boolean {
  const isLogin = /(denied|login|token|expired|refused|secretMissing)$/i.test(code);
  return category === 'usage' || (category === 'refused' && !isLogin);
}

function listingSummary({ backups, error }: HostedListingState) {
  if (error && isUnavailable(error)) return ['not available'];
  if (backups === undefined) return [];
  const count = (state: HostedState, word: string) => {
    const { length } = backups.filter((backup) => backup.state === state);
    return length > 0 && `${length} ${word}`;
  };
  const counts = [count('inProgress', 'in progress'), count('failed', 'failed')];
  return [String(backups.length), ...counts, error && 'not up to date'];
}

function listingNodes(entry: ClusterEntry, id: string, listing: HostedListingState) {
  const { backups = [], warnings = [], error } = listing;
  if (error && isUnavailable(error))
    return [noteNode(id, 'empty', `${error.message} ${error.next}`)];
  if (!listing.backups && !error) return [noteNode(id, 'loading', 'Loading from the platform…')];
  const { group: noun = '', restore } = entry.definition.capabilities.hosted ?? {};
  const nodesOf = (some: HostedBackup[]) => some.map((one) => backupNode(entry, one, listing));
  const heading = (title: string): SheetNode => {
    const groupBackups = backups.filter(({ group }) => group === title);
    const offered = groupBackups.filter((one) => one.restore === true).map(hostedPolicyBackup);
    const newest = newestRestorable(offered, {}, new Date());
    const made = newest?.undated ? 'of unknown age' : newest && ageText(newest.created);
    const age = made ? `newest restorable ${made}` : 'none can be restored';
    const words = applicableEntries([String(groupBackups.length), restore && age]);
    const subtitle = `${noun}: ${words.join(', ')}`;
    return {
      kind: 'hostedHeading',
      id: `${id}:${title}`,
      entry,
      sheet: () => ({
        title,
        subtitle,
        icon: 'layers',
        screenReaderTitle: `${noun} ${title}`,
        words,
      }),
      children: () => paginate(`${id}:${title}`, nodesOf(groupBackups)),
    };
  };
  const names = noun ? [...new Set(backups.flatMap(({ group }) => group ?? []))] : [];
  const rows = applicableEntries([
    error && errorNode(entry, 'Could not be loaded', error, id),
    ...warnings.map((text) => noteNode(id, 'warning', text)),
    ...names.sort((a, b) => a.localeCompare(b)).map(heading),
    ...paginate(id, nodesOf(backups.filter(({ group }) => !noun || group === undefined))),
  ]);
  // After an error or a warning, an empty list does not prove that there are no backups.
  if (rows.length > 0) return rows;
  return [noteNode(id, 'empty', 'No backups yet. Use Back Up Now… to make one')];
}

function backupNode(
  entry: ClusterEntry,
  hosted: HostedBackup,
  listing: HostedListingState,
): SheetNode {
  const capabilities = entry.definition.capabilities.hosted;
  const id = `hosted:${entry.key}:${hosted.id}`;
  return {
    kind: 'hosted',
    id,
    entry,
    hosted,
    command: commands.openBackup,
    menu: contextValue('backup', {
      platform: true,
      [hosted.state]: true,
      encrypted: hosted.encrypted,
      fetch: capabilities?.download && hosted.fetch === true,
      restorable: capabilities?.restore && hosted.restore === true,
      rehearsable: capabilities?.rehearse && hosted.restore === true,
      removable: capabilities?.remove && hosted.state !== 'deleting',
    }),
    sheet: (now) =>
      hostedRow(
        { entry, hosted, decision: decisions.decisionFor(entry, listing, hosted.id, now) },
        now,
      ),
    children: partNodes(entry, id, [...(hosted.parts ?? []), ...(hosted.restores ?? [])]),
  };
}

function partNodes(entry: ClusterEntry, parent: string, parts: (HostedPart | HostedRestore)[]) {
  const node = (part: HostedPart | HostedRestore, at: number): SheetNode => {
    // Counted from the oldest restore, so that a new one does not change the IDs of the others.
    const id = `${parent}:${parts.length - at}`;
    const children = 'parts' in part && partNodes(entry, id, part.parts);
    return { kind: 'hostedPart', id, entry, sheet: () => hostedPartRow(part), children };
  };
  return parts.length > 0 && (() => parts.map(node));
}

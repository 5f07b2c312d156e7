import { newestRestorable } from '../../core/backups/restorable';
import type { ErrorInfo } from '../../core/errors';
import type { HostedBackup, HostedPart, HostedRestore } from '../../core/model';
import { hostedPolicyBackup } from '../../core/backups/hostedPolicy';
import { commands } from '../../ids';
import { hostedPartRow, hostedRow } from '../../sheets/rows/hostedRow';
import { ageText } from '../../text/figures';
import type { ClusterEntry } from '../store/clusterStore';
import type { HostedListingState } from '../store/onDemandStore';
import { hostedMenu } from './menus';
import type { SheetNode } from './nodes';
import { newestAndOlder, problemCounts } from './olderBackups';

/**
 * Whether the configuration or version simply has no such backups, which is not a failure. A refused login is a failure
 * that can be retried.
 */
export function isUnavailable({ category, code }: ErrorInfo): boolean {
  const isLogin = /(denied|login|token|expired|refused|secretMissing)$/i.test(code);
  return category === 'usage' || (category === 'refused' && !isLogin);
}

/** Returns the rows of the backups on a platform: one for each group, the main one first, and those without a group. */
export function hostedNodes(entry: ClusterEntry, parent: string, listing: HostedListingState) {
  const { backups = [], groups = [], mainGroup } = listing;
  const isGrouped = entry.definition.capabilities.hosted?.group !== undefined;
  const names = new Set([...groups.map(({ id }) => id), ...backups.flatMap((b) => b.group ?? [])]);
  const rank = (name: string) => (name === mainGroup?.id ? 0 : 1);
  return {
    groups: (isGrouped ? [...names] : [])
      .sort((a, b) => rank(a) - rank(b) || a.localeCompare(b))
      .map((name) => groupNode(entry, `${parent}:${name}`, name, listing)),
    ungrouped: backups
      .filter(({ group }) => !isGrouped || group === undefined)
      .map((hosted) => backupNode(entry, hosted, listing)),
  };
}

function groupNode(
  entry: ClusterEntry,
  id: string,
  title: string,
  listing: HostedListingState,
): SheetNode {
  const noun = entry.definition.capabilities.hosted?.group ?? '';
  const backups = (listing.backups ?? []).filter(({ group }) => group === title);
  const nodes = () => backups.map((hosted) => backupNode(entry, hosted, listing));
  return {
    kind: 'hostedHeading',
    id,
    entry,
    expanded: title === listing.mainGroup?.id,
    sheet: (now) => ({
      title,
      subtitle: listing.groups?.find((group) => group.id === title)?.description,
      icon: 'layers',
      screenReaderTitle: `${noun} ${title}`,
      words:
        backups.length === 0
          ? ['no backup']
          : [
              String(backups.length),
              ...problemCounts([], backups),
              platformErrorOf(entry, listing) ? 'as last seen' : newestText(backups, now),
            ],
    }),
    children: backups.length > 0 && (() => newestAndOlder(id, nodes())),
  };
}

/** A platform that fails its health check is not listed again, so its listing has no error. */
function platformErrorOf({ health }: ClusterEntry, { error }: HostedListingState) {
  return error ?? (health.state === 'unreachable' ? health.error : undefined);
}

function newestText(backups: readonly HostedBackup[], now: Date): string {
  const offered = backups
    .filter((one) => one.restore === true && !one.halfRestored)
    .map(hostedPolicyBackup);
  const newest = newestRestorable(offered, {}, now);
  if (newest === undefined) return 'none restorable';
  return newest.undated ? 'age not known' : ageText(newest.created, now);
}

function backupNode(
  entry: ClusterEntry,
  hosted: HostedBackup,
  listing: HostedListingState,
): SheetNode {
  const id = `hosted:${entry.key}:${hosted.id}`;
  return {
    kind: 'hosted',
    id,
    entry,
    hosted,
    command: commands.openBackup,
    menu: hostedMenu(entry, hosted),
    sheet: (now) =>
      hostedRow(
        {
          entry,
          hosted,
          error: platformErrorOf(entry, listing),
        },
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

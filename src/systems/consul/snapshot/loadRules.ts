import * as z from 'zod';
import type { SnapshotReport } from '../../../core/ports';
import { parseJson } from '../../../core/util/parseJson';
import { counted, truncatedListText } from '../../../text/figures';
import { compareVersions } from '../../../core/util/versions';
import { UNLOADABLE } from '../planCodes';
import { listFact } from './report';

// A server that is sent a snapshot first stores it, and then loads its records. If one is refused, it panics
// (hashicorp/raft, restoreUserSnapshot), and fails at the same record at each start.

type Facts = SnapshotReport['facts'];

/** Records that break one of the rules by which Consul loads a snapshot. */
export interface BrokenRule {
  /** Names the records. */
  text: string;
  /** What to change in the cluster, so that its next snapshot can be loaded. */
  remedy: string;
  /** E.g. `Consul before 1.11.4`. */
  versions: string;
  appliesTo(version: string): boolean;
}

/** hashicorp/consul#12444. */
const IGNORES_CASE_SINCE = '1.11.4';
/** hashicorp/consul#21368. */
const NEEDS_ACCESSOR_SINCE = '1.16.0';
/** hashicorp/consul#14107, fixed by #14149. */
const MISREADS_VIRTUAL_IPS = '1.13.0';

const ALL_VERSIONS = { versions: 'Consul', appliesTo: () => true };
const checkSchema = z.tuple([z.string(), z.string(), z.string()]);

/** Returns the rules of any version that the records break. Unknown record types are left to `versionItems`. */
export function brokenRules(facts: Facts): BrokenRule[] {
  const rules = [
    ...refusedChecks(facts, 'checksInOtherCase', (name) => `spells the node "${name}"`, {
      versions: `Consul before ${IGNORES_CASE_SINCE}`,
      appliesTo: (version) => compareVersions(version, IGNORES_CASE_SINCE) < 0,
    }),
    ...refusedChecks(facts, 'checksOfOtherNode', (name) => `names the node "${name}"`),
    ...refusedChecks(facts, 'checksWithoutService', (id) => `names the missing service "${id}"`),
  ];
  const tokens = facts['aclTokensWithoutAccessor'];
  if (typeof tokens === 'number') {
    rules.push({
      text: `The snapshot has ${counted(tokens, 'ACL token')} without an accessor.`,
      remedy: 'Replace these tokens, which are from before Consul 1.4.',
      versions: `Consul ${NEEDS_ACCESSOR_SINCE} and later`,
      appliesTo: (version) => compareVersions(version, NEEDS_ACCESSOR_SINCE) >= 0,
    });
  }
  if (facts['hasVirtualIpsWithoutPeer'] === true) {
    rules.push({
      text: 'The snapshot has virtual IPs in the format of Consul 1.11 and 1.12.',
      remedy: 'Upgrade to Consul 1.13.1 or later.',
      versions: `Consul ${MISREADS_VIRTUAL_IPS}`,
      appliesTo: (version) => compareVersions(version, MISREADS_VIRTUAL_IPS) === 0,
    });
  }
  return rules;
}

/** @param version if it is not known, an early one is assumed, because most rules were dropped later */
export function rulesBrokenFor(facts: Facts, version: string | undefined): BrokenRule[] {
  return brokenRules(facts).filter((rule) => rule.appliesTo(version ?? '0'));
}

/** `The check … Consul before 1.11.4 crashes when it loads that.` */
export function brokenRulesText(rules: readonly BrokenRule[]): string {
  return rules
    .map(({ text, versions }) => `${text} With that, a whole restore crashes ${versions}.`)
    .join(' ');
}

/** Returns the gap for the manifest of a snapshot that the version which has made it can't load. */
export function unloadableGaps(facts: Facts, version: string | undefined) {
  const rules = rulesBrokenFor(facts, version);
  if (rules.length === 0) return undefined;
  const remedies = rules.map(({ remedy }) => remedy).join(' ');
  return [
    {
      cause: UNLOADABLE,
      label: 'only keys restorable',
      text: `${brokenRulesText(rules)} The keys can still be restored.`,
      next: `${remedies} Then back up again. Until then, restart no Consul server: its own snapshots may have the same records.`,
    },
  ];
}

function refusedChecks(
  facts: Facts,
  fact: string,
  describe: (name: string) => string,
  scope: Pick<BrokenRule, 'versions' | 'appliesTo'> = ALL_VERSIONS,
): BrokenRule[] {
  const checks = listFact(facts, fact)
    .map((text) => parseJson(text, checkSchema))
    .filter((check) => check !== undefined);
  const [first, ...others] = checks;
  if (first === undefined) return [];
  const [node, id, name] = first;
  const otherNames = others.map(([otherNode, otherId]) => `"${otherId}" of "${otherNode}"`);
  const more = others.length === 0 ? '' : ` Also affected: ${truncatedListText(otherNames)}.`;
  const body = JSON.stringify({ Node: node, CheckID: id });
  return [
    {
      text: `The check "${id}" of node "${node}" ${describe(name)}.${more}`,
      remedy: `Deregister each such check, e.g. with PUT /v1/catalog/deregister ${body}, and correct what registers it.`,
      ...scope,
    },
  ];
}

import {
  applicableEntries,
  type Fact,
  factsWithValues,
  type Section,
  type Sheet,
} from '../core/model/sheet';
import { FACT } from '../core/model/backupFacts';

const HEADING_FACTS = [FACT.label, FACT.cluster, FACT.clusterType];
/** The names of the facts on a page's first screen: what a backup is, and whether it is good. */
const IDENTITY_FACTS = [
  FACT.created,
  FACT.origin,
  FACT.machine,
  FACT.snapshot,
  FACT.source,
  FACT.size,
  FACT.unpacked,
  FACT.raftIndex,
  FACT.raftTerm,
  FACT.formatVersion,
];
const CONDITION_FACTS = [
  FACT.verified,
  FACT.fileVerified,
  FACT.stored,
  FACT.rehearsal,
  FACT.copy,
  FACT.encryption,
];

/**
 * Puts the main facts of any backup on the first screen, and folds away IDs, paths, counters, and what the heading
 * already shows.
 */
export function backupPageLayout(
  { facts, sections, verdict }: Pick<Sheet, 'facts' | 'sections' | 'verdict'>,
  summary: readonly Section[],
) {
  const isFolded = ([name, value, options]: Fact) =>
    options?.as === 'code' ||
    typeof value === 'number' ||
    [...HEADING_FACTS, verdict?.coversFact].includes(name);
  const condition = CONDITION_FACTS.filter((name) => name !== verdict?.coversFact);
  const known: Fact[] = factsWithValues(facts);
  const named = (names: string[]) =>
    names.flatMap((wanted) => known.filter(([name]) => name === wanted));
  const all = known.filter(([name]) => ![...IDENTITY_FACTS, ...condition].includes(name));
  const technical = { id: 'technical', title: 'Technical details', folded: true };
  return {
    summary: [
      { id: 'identity', title: 'Metadata', facts: named(IDENTITY_FACTS) },
      { id: 'condition', title: 'Protection', facts: named(condition) },
      ...summary,
    ],
    facts: all.filter((fact) => !isFolded(fact)),
    sections: [...applicableEntries(sections), { ...technical, facts: all.filter(isFolded) }],
  };
}

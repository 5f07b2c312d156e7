/* The other plans that an obstacle offers. Each is about all selected tables, because one of them can block the rest. */
import type { ConflictPolicy, RestoreChoices } from '../../core/model/model';
import type { PlanLine } from '../../core/model/plan';
import { selectorOfId, selectorPath } from '../../core/model/restoreChoices';
import { databasePath, tablePath } from '../../core/model/tablePaths';
import { truncatedListText } from '../../text/figures';
import { copyNameOf, lacksDatabase, shortName, type Decided } from './decide';

type Offer = NonNullable<PlanLine['instead']>[number];

const relatedTo = ({ finding }: Decided) => finding.obstacles.flatMap(({ tables = [] }) => tables);
const needsDefinition = ({ finding }: Decided) =>
  finding.obstacles.some(({ code }) => code === 'definition');

export function canBeCopied({ requested, change, finding }: Decided): boolean {
  if (change.code === 'nameTaken') return true;
  if (requested.isRelated || requested.newName !== undefined || change.action === 'leave')
    return false;
  // The other obstacles of a database apply to its copy too.
  const isTied = finding.obstacles.some(({ code }) => code === 'foreignKeys');
  return requested.table !== undefined || (requested.canCopyDatabase && isTied);
}

export function offersOf(own: Decided, all: readonly Decided[], choices: RestoreChoices): Offer[] {
  const only = [selectorOfId(databasePath(own.requested.dump, own.requested.database))];
  const whole = { only, except: [], rename: {}, conflicts: {} };
  if (lacksDatabase(own.finding))
    return own.requested.canCopyDatabase
      ? [{ action: 'Restore the Database', choices: { ...whole, conflict: 'skip' } }]
      : [];
  const offers = relatedTo(own).length > 0 ? [withRelated(all, choices)] : [];
  if (needsDefinition(own) && own.requested.canCopyDatabase) {
    offers.push({
      action: 'Copy the Database',
      choices: { ...whole, conflict: 'rename' },
    });
  }
  if (canBeCopied(own) && !all.some(needsDefinition)) {
    offers.push({
      action: all.filter(canBeCopied).length > 1 ? 'Make Copies' : 'Make a Copy',
      choices: { rename: withCopies(all, choices) },
    });
  }
  return offers;
}

function withCopies(tables: readonly Decided[], { rename }: RestoreChoices) {
  const names = { ...rename };
  for (const { requested, unusedName } of tables.filter(canBeCopied))
    names[requested.change.id] = unusedName ?? copyNameOf(requested);
  return names;
}

/** Without a policy, a related table would stay as it is. A missing table needs only the rows that it refers to. */
function sharedPolicy({ requested, finding }: Decided): ConflictPolicy {
  if (requested.policy !== 'skip') return requested.policy;
  return finding.exists ? 'replace' : 'add';
}

function withRelated(all: readonly Decided[], choices: RestoreChoices): Offer {
  const tied = all.filter((decided) => relatedTo(decided).length > 0);
  const policies = new Map<string, ConflictPolicy>();
  for (const decided of tied) {
    const { requested } = decided;
    const { dump, database } = requested;
    const paths = relatedTo(decided).map((name) => tablePath(dump, { database, name }, requested));
    // A path would select all rows of a related table.
    if (!requested.isRelated) paths.unshift(requested.change.id);
    for (const path of paths) policies.set(path, sharedPolicy(decided));
  }
  const selected = new Set([...(choices.only ?? []).map(selectorPath), ...policies.keys()]);
  const differing = [...policies].filter(
    ([path, policy]) => policy !== (choices.conflicts?.[path] ?? choices.conflict),
  );
  const stillBlocked = all.filter(
    ({ change, finding }) => finding.obstacles.length > 0 && !policies.has(change.id),
  );
  return {
    action: `Restore with ${truncatedListText([...new Set(tied.flatMap(relatedTo))].map(shortName))}`,
    choices: {
      only: [...selected].map(selectorOfId),
      except: (choices.except ?? []).filter((path) => !policies.has(path)),
      conflicts: { ...choices.conflicts, ...Object.fromEntries(differing) },
      rename: withCopies(stillBlocked, choices),
    },
  };
}

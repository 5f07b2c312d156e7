import type { Replaced } from '../../core/operations/restore/replaced';
import type { RestorePlan } from '../../core/model/plan';
import { comparisonFacts, reportedSection } from '../../sheets/restore';
import { countText } from '../../text/figures';
import { Icon, Region } from '../components/controls';
import { withUnbrokenCounts } from '../components/counts';
import { Facts, SectionView } from '../components/sheet';
import { ObjectName } from './objectName';
import { effectsTitle } from './planSheet';
import type { PlanState } from './planState';
import { effectsOf } from '../../sheets/planAnswer';

const FIRST_PATHS = 5;

/** What the restore of a whole cluster deletes, changes and creates. */
export function Differences({ state, plan }: { state: PlanState; plan: RestorePlan }) {
  const { kind, replaced = {}, reported } = state.shown.outcome ?? {};
  if (reported) return <SectionView {...reportedSection(reported)} />;
  const isDone = kind === 'done';
  const hasStopped = kind === 'failed' || kind === 'cancelled';
  // A comparison with another backup does not show what happens to the cluster.
  const planned = plan.comparedWith ? {} : plan;
  const shown: Partial<Replaced> = isDone ? replaced : planned;
  const list = (paths: string[]) => (
    <ul class="paths">
      {paths.map((path) => (
        <li key={path}>
          <ObjectName state={state} path={path} />
        </li>
      ))}
    </ul>
  );
  const effects = effectsOf(shown).map(({ change, verb, word, tone, icon, total, text }) => {
    const paths = shown.differingPaths?.[change] ?? [];
    const first = total > FIRST_PATHS + 1 ? FIRST_PATHS : total;
    return (
      <li key={change} class="item">
        <Icon name={icon} class={tone} />
        <div>
          <h3>{withUnbrokenCounts(`${isDone ? word : `To ${verb}`}: ${text}`)}</h3>
          {list(paths.slice(0, first))}
          {total > first && (
            <details>
              <summary>{countText(total - first)} more</summary>
              {list(paths.slice(first))}
              {total > paths.length && (
                <p class="muted">{countText(total - paths.length)} more are not listed.</p>
              )}
            </details>
          )}
        </div>
      </li>
    );
  });
  const uncounted =
    shown.differences === undefined
      ? ' There is no preview of single objects for this restore.'
      : '';
  // The banner of a possible restore says what it costs.
  const cost = plan.possible ? '' : 'A restore would delete all changes since the backup.';
  const lead = isDone
    ? `The whole cluster was replaced.${uncounted || (effects.length === 0 ? ' No object had differed.' : '')}`
    : (cost + uncounted).trim();
  return (
    <Region
      id="comparison"
      title={effectsTitle(state.shown)}
      subtitle={hasStopped ? 'To replace the whole cluster.' : lead}
    >
      {shown === plan && <Facts facts={comparisonFacts(plan)} />}
      <ul class="items">{effects}</ul>
    </Region>
  );
}

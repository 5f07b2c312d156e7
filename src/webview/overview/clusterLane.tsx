import type {
  OverviewRequest,
  RowButton,
  ShownCluster,
} from '../../runtime/messages/overviewMessages';
import { capitalised } from '../../text/figures';
import { Button, Icon } from '../components/controls';
import { post } from '../components/page';
import type { Mark } from '../timeline/shapes';
import type { Lane } from '../timeline/timeline';

const send: (request: OverviewRequest) => void = post;

export function clusterLane(
  cluster: ShownCluster,
  marks: readonly Mark[],
  isRevealed: boolean,
): Lane {
  const { key, name, verdict, state } = cluster;
  return {
    id: key,
    label: `Backups of ${name}, ${verdict.label}`,
    marks,
    hasChart: marks.some(({ size, amount }) => size || amount),
    class: `${verdict.tone} ${state} ${isRevealed ? 'revealed' : ''}`,
    header: <Header {...cluster} cluster={key} />,
    footer: <Facts name={name} facts={cluster.facts} />,
  };
}

type Props = Omit<ShownCluster, 'key'> & { cluster: string };

function Header(row: Props) {
  const { name, type, verdict, problems, explanation, nextStep, verbs } = row;
  const isSentence = problems.includes(explanation);
  return (
    <>
      <h2 tabIndex={-1}>
        {name}{' '}
        <span class="type" title={type.title}>
          <Icon name={type.icon} /> {type.title}
        </span>
      </h2>
      <div title={explanation}>
        <p class="verdict">
          <Icon name={verdict.icon} class={verdict.tone} /> <span>{verdict.label}</span>
        </p>
        {problems.length > 0 && (
          <p class="problems">
            <Icon name="warning" class="warning" />{' '}
            <span>{isSentence ? explanation : capitalised(problems.join(', '))}</span>
          </p>
        )}
        {!isSentence && <span class="hidden">{explanation}</span>}
      </div>
      {nextStep && <Buttons {...row} buttons={[nextStep]} />}
      {verbs.length > 0 && <Buttons {...row} buttons={verbs} />}
    </>
  );
}

function Facts({ name, facts }: Pick<ShownCluster, 'name' | 'facts'>) {
  return (
    <ul class="lane-facts" aria-label={`Facts of ${name}`}>
      {facts.map(({ icon, text }) => (
        <li>
          <Icon name={icon} /> {text}
        </li>
      ))}
    </ul>
  );
}

function Buttons({ cluster, name, buttons }: Props & { buttons: RowButton[] }) {
  return (
    <div class="actions">
      {buttons.map(({ title, isFix = false }) => (
        <Button
          key={title}
          title={title}
          label={`${title} (${name})`}
          primary={isFix}
          onClick={() => send({ type: 'run', cluster, id: title })}
        />
      ))}
    </div>
  );
}

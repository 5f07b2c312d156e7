import { SeededRandom } from '../random/seededRandom';
import type { Fault } from './world';

export interface Step {
  kind:
    | 'write'
    | 'start'
    | 'remove'
    | 'removeWithPlaces'
    | 'restartEngine'
    | 'backup'
    | 'restore'
    | 'replace'
    | 'resume'
    | 'finish'
    | 'goBack'
    | 'prune';
  /** Selects one of the backups, oldest first. */
  source?: number;
  fault?: Fault;
  /** The disk is full before the command begins. */
  isDiskFull?: boolean;
}

/** What may follow a restore. Some faults show only after several steps, which chance alone rarely puts together. */
const EPISODES: [Step['kind'][], ...Step['kind'][][]] = [
  ['start'],
  ['start', 'remove', 'restore'],
  ['start', 'finish', 'prune'],
  ['remove'],
  ['removeWithPlaces', 'restore'],
  ['restartEngine'],
  ['resume'],
  ['resume', 'restartEngine'],
  ['backup'],
  ['backup', 'prune'],
  ['restore'],
  ['write', 'replace'],
  ['finish', 'prune'],
  ['goBack'],
];

/** Returns a history, a restore that is mostly interrupted, what happens next, and an undisturbed way out. */
export function stepsOf(seed: number): Step[] {
  const random = new SeededRandom(seed);
  const history: Step['kind'][] = ['start', 'backup', 'write'];
  if (random.chance(0.3)) history.push('backup', 'write');
  if (random.chance(0.2)) history.push(random.pick(['remove', 'removeWithPlaces']));
  const later = random.times(1, random.chance(0.15) ? 5 : 2, () => random.pick(EPISODES));
  return [
    ...history.map((kind) => ({ kind })),
    randomStep(random, 'replace', 0.9),
    ...later.flat().map((kind) => randomStep(random, kind, 0.6)),
    { kind: random.pick(['finish', 'goBack']) },
  ];
}

function randomStep(random: SeededRandom, kind: Step['kind'], faultShare: number): Step {
  const step: Step = { kind };
  if (kind === 'restore' || kind === 'replace') step.source = random.below(6);
  if (['restore', 'replace', 'finish', 'goBack'].includes(kind)) {
    if (random.chance(faultShare)) {
      step.fault = {
        kind: random.pick([
          'kill',
          'kill',
          'kill',
          'kill',
          'cancel',
          'cancel',
          'error',
          'fullDisk',
        ]),
        from: random.chance(0.7) ? 'writing' : 'start',
        percent: random.below(100),
      };
    } else if (random.chance(0.5)) step.isDiskFull = true;
  } else if ((kind === 'resume' || kind === 'backup') && random.chance(0.25)) {
    step.fault = { kind: 'kill', from: 'start', percent: random.below(25) };
  }
  return step;
}

export function stepText({ kind, source, fault, isDiskFull }: Step): string {
  return [
    kind,
    source !== undefined && `#${source}`,
    fault && `(${fault.kind} at ${fault.percent}% from ${fault.from})`,
    isDiskFull && '(on a full disk)',
  ]
    .filter(Boolean)
    .join(' ');
}

import { SeededRandom } from '../random/seededRandom';
import type { Fault, Setting } from './world';

export interface Step {
  kind:
    | 'write'
    | 'start'
    | 'remove'
    | 'removeVolumes'
    | 'removeWithPlaces'
    | 'renameHost'
    | 'restartEngine'
    | 'backup'
    | 'restore'
    | 'replace'
    | 'resume'
    | 'finish'
    | 'goBack'
    | 'prune'
    | 'acknowledge'
    | 'advice';
  /** Selects one of the backups, oldest first, or one piece of advice. */
  source?: number;
  fault?: Fault;
  /** The disk is full before the command begins. */
  isDiskFull?: boolean;
  /** How far the clock is off during this step. */
  clockDays?: number;
}

export interface Sequence {
  seed: number;
  setting: Setting;
  steps: Step[];
}

type Episode = Step['kind'][];

/** The strictest policy that keeps a safety backup. */
export const BY_COUNT = { manualCount: 1, smallerBy: 100 };
/** No sequence lasts so long, so only a wrong clock could delete a backup. */
export const BY_AGE = { keepManual: '30d', smallerBy: 100 };

export function sequenceOf(seed: number): Sequence {
  // Neighboring seeds differ, so that the few seeds of a real cluster have each value.
  const setting = {
    policy: seed % 4 === 1 ? BY_AGE : BY_COUNT,
    hasShares: seed % 3 === 1,
    keepsWriting: seed % 5 >= 2,
  };
  return { seed, setting, steps: stepsOf(new SeededRandom(seed), setting) };
}

/** What may follow a restore. Some faults show only after several steps, which chance alone rarely puts together. */
const EPISODES: [Episode, ...Episode[]] = [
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
  ['advice'],
  ['renameHost', 'backup', 'advice'],
];

/** What may happen while no restore is unfinished. */
const EVERYDAY_EPISODES: [Episode, ...Episode[]] = [
  ['renameHost', 'backup', 'write', 'advice'],
  ['backup', 'prune', 'write'],
  ['removeWithPlaces', 'start', 'backup', 'advice'],
  ['removeWithPlaces', 'backup', 'advice', 'start'],
];

/** Returns a history, a restore that is mostly interrupted, what happens next, an undisturbed way out, and advice. */
function stepsOf(random: SeededRandom, { hasShares }: Setting): Step[] {
  const history: Episode = ['start', 'backup', 'write'];
  if (random.chance(0.3)) history.push('backup', 'write');
  history.push(...random.times(0, 1, () => random.pick(EVERYDAY_EPISODES)).flat());
  const isDetached = hasShares && random.chance(0.6);
  if (isDetached) history.push(random.pick(['removeVolumes', 'removeVolumes', 'removeWithPlaces']));
  else if (random.chance(0.2)) history.push(random.pick(['remove', 'removeWithPlaces']));
  const episodes: typeof EPISODES = hasShares ? [...EPISODES, ['removeVolumes']] : EPISODES;
  const later = random.times(1, random.chance(0.15) ? 5 : 2, () => random.pick(episodes));
  const ending: Episode = random.chance(0.3) ? ['backup', 'prune', 'advice', 'advice'] : [];
  return [
    ...history.map((kind) => undisturbedStep(random, kind)),
    isDetached && random.chance(0.7) ? earlyKill(random) : randomStep(random, 'replace', 0.9),
    ...later.flat().map((kind) => randomStep(random, kind, 0.6)),
    undisturbedStep(random, random.pick(['finish', 'goBack'])),
    ...ending.map((kind) => undisturbedStep(random, kind)),
  ].map((step, at) => (at > 2 ? withRandomClock(random, step) : step));
}

/** A restore that keeps the files is short, and never begins to write. */
function earlyKill(random: SeededRandom): Step {
  const fault = { kind: 'kill', from: 'start', percent: random.between(15, 60) } as const;
  return { kind: 'restore', source: random.below(6), fault };
}

function undisturbedStep(random: SeededRandom, kind: Step['kind']): Step {
  return kind === 'advice' ? { kind, source: random.below(6) } : { kind };
}

function withRandomClock(random: SeededRandom, step: Step): Step {
  const canBeOff = step.kind === 'prune' || (step.kind === 'backup' && step.fault === undefined);
  if (!canBeOff || !random.chance(step.kind === 'prune' ? 0.4 : 0.15)) return step;
  return { ...step, clockDays: random.pick([400, 400, -400]) };
}

function randomStep(random: SeededRandom, kind: Step['kind'], faultShare: number): Step {
  const step = undisturbedStep(random, kind);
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

export function stepText({ kind, source, fault, isDiskFull, clockDays }: Step): string {
  return [
    kind,
    source !== undefined && `#${source}`,
    fault && `(${fault.kind} at ${fault.percent}% from ${fault.from})`,
    isDiskFull && '(on a full disk)',
    clockDays && `(the clock is off by ${clockDays} days)`,
  ]
    .filter(Boolean)
    .join(' ');
}

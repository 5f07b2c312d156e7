import { BY_AGE, BY_COUNT, type Sequence, type Step } from './steps';

const plain = (...kinds: Step['kind'][]): Step[] => kinds.map((kind) => ({ kind }));

/** A real cluster plays few sequences, so chance alone would not bring these. Each reaches its `situations` on any cluster. */
export const FIXED_SEQUENCES: (Sequence & { title: string; situations: string[] })[] = [
  {
    title: 'a wrong clock, and a share without its volumes',
    seed: 1,
    setting: { policy: BY_AGE, hasShares: true, keepsWriting: false },
    steps: [
      ...plain('start', 'backup', 'write', 'backup', 'write'),
      { kind: 'prune', clockDays: 400 },
      ...plain('removeVolumes'),
      { kind: 'restore', source: 0, fault: { kind: 'kill', from: 'start', percent: 25 } },
      ...plain('advice', 'finish', 'start', 'backup', 'advice'),
    ],
    situations: ['pruning waits'],
  },
  {
    title: 'a host that is renamed, also during a restore, and a program that keeps writing',
    seed: 2,
    setting: { policy: BY_COUNT, hasShares: false, keepsWriting: true },
    steps: [
      ...plain('start', 'backup', 'write', 'renameHost', 'backup', 'advice'),
      { kind: 'replace', source: 0, fault: { kind: 'kill', from: 'writing', percent: 0 } },
      ...plain('renameHost', 'backup', 'advice'),
    ],
    situations: ['renamed a running host', 'advised finish'],
  },
];

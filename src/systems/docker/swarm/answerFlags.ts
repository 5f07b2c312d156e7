import type { AnswerFlag } from '../../../core/ports';

export const swarmAnswerFlags: readonly AnswerFlag[] = [
  {
    flag: '--init-swarm',
    argument: '<address>',
    description: 'create a new swarm with this advertise address',
    answer: 'initSwarm',
  },
];

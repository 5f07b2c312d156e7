import type { OverviewMessage, ShownCluster } from '../../../src/runtime/messages/overviewMessages';
import type { Mark } from '../../../src/runtime/messages/timelineMark';

export const OVERVIEW_NOW = Date.parse('2026-05-03T12:00:00Z');

export function sampleCluster(name: string, changes: Partial<ShownCluster> = {}): ShownCluster {
  return {
    key: name,
    name,
    type: { title: 'HashiCorp Consul', icon: 'radio-tower' },
    state: 'restorable',
    verdict: { label: 'Restorable · 1 hour old', tone: 'good', icon: 'pass-filled' },
    problems: [],
    explanation: '',
    verbs: [{ title: 'Back Up' }, { title: 'Restore…' }, { title: 'Details' }],
    facts: [{ icon: 'cloud', text: 'No second copy' }],
    canCompare: true,
    ...changes,
  };
}

/** Returns marks with the IDs `NAME-0` (the oldest) and so on. The newest is one interval old. */
export function sampleMarks(name: string, count: number, everyHours: number): Mark[] {
  return Array.from({ length: count }, (_, at) => ({
    id: `${name}-${at}`,
    time: OVERVIEW_NOW - (count - at) * everyHours * 3_600_000,
    style: 'good',
    text: `restorable · number ${at}`,
    amount: at % 7,
    size: 1000 + at,
  }));
}

export function sampleOverview(
  clusters: ShownCluster[],
  marks: OverviewMessage['marks'] = {},
): OverviewMessage {
  return { type: 'overview', now: OVERVIEW_NOW, clusters, marks };
}

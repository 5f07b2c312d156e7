import type { ClusterConfig } from '../config/parse';

/** A policy alone is not enough: it may only say how long manual backups are kept. */
export const hasScheduledWork = ({ policy }: Pick<ClusterConfig, 'policy'>): boolean =>
  Boolean(policy?.schedules?.length || policy?.rehearse || policy?.verify);

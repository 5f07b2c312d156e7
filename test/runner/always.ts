/** What users rely on. These jobs run for every commit, however long they take: never remove one to save time. */
export const ALWAYS = ['lint', 'types', 'unit', 'contract'];

/** What `npm test` runs. */
export const QUICK = ['types', 'unit', 'contract', 'consul/roundTrip', 'swarm/roundTrip'];

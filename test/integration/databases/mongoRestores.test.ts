import { mongoReplicaSet, mongoWithLogin } from './support/mongo';
import {
  dumpTrials,
  killTrials,
  lossTrial,
  sheetTrial,
  useBusyServer,
  wholeDumpTrials,
} from './support/serverTrials';

describe('Dumps and restores of a MongoDB with a login', () => {
  const server = mongoWithLogin();
  const busy = useBusyServer(server);
  killTrials(['mongodump'], busy);
  dumpTrials(server, busy);
});

describe('A busy replica set of one MongoDB, without a login', () => {
  const server = mongoReplicaSet();
  const busy = useBusyServer(server);
  lossTrial(server, busy);
  sheetTrial(busy);
  // Only these differ for a replica set: its dump has an oplog, and a load initiates the set again.
  wholeDumpTrials(server, busy);
});

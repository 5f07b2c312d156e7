import { mongoReplicaSet, mongoWithLogin } from './support/mongo';
import {
  dumpTrials,
  killTrials,
  lossTrial,
  sheetTrial,
  useBusyServer,
} from './support/serverTrials';

describe('Dumps and restores of a MongoDB with a login', () => {
  const server = mongoWithLogin();
  const busy = useBusyServer(server);
  killTrials(['mongodump'], busy);
  sheetTrial(busy);
  dumpTrials(server, busy);
});

describe('A busy replica set of one MongoDB, without a login', () => {
  const server = mongoReplicaSet();
  const busy = useBusyServer(server);
  lossTrial(server, busy);
  sheetTrial(busy);
  dumpTrials(server, busy);
});

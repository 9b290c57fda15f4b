import type { InvariantId, JUDGED_AFTER } from './invariants.ts';

/**
 * What each invariant demands, and what it excuses, as `sim explain` prints it. These texts are not
 * in `INVARIANTS`, because the playground bundles that table and has a size limit.
 */
export const RULES: Readonly<Record<InvariantId | keyof typeof JUDGED_AFTER, string>> = {
  'safety.S1':
    'Two processes never lead the same election at once, in true time. A stopped process counts ' +
    'as a leader until its lease ends, and a suspended machine does not count until it wakes. ' +
    'In the model of replicas, two clusters can never both elect.',
  'safety.S2': 'No two processes ever lead an election with the same term.',
  'safety.S3':
    "Each leader's term is above its predecessor's. This is not checked if too few voters " +
    'remember the last term and wall clocks disagree (`restart.R3`).',
  'safety.S7':
    "A leader starts only after its predecessor's lease has ended. Reports show the smallest " +
    'margin as the `close call`.',
  'safety.S8': 'A fenced resource never has to refuse the current leader.',
  'safety.S9':
    'The tokens that applications get rise in true time, on whichever node they run. The ' +
    'exception of `safety.S3` holds here, too.',
  'safety.S10': 'A node that has left is not elected. One that closes is elected only for locks.',
  'safety.S11':
    'The application gets the events `elected` and `lost` alternately. Each `lost` has the term ' +
    'of the `elected` before it.',
  'safety.S12':
    'A leader finds the value that was last acknowledged or read, or a later attempt. Otherwise ' +
    'it and every later reader are told that a value may be lost, until the next save. The ' +
    'check is excused if no voter can know that state directories were emptied or restored.',
  'safety.S13':
    'No other node leads within the time that `remainingMs()` gave a leader, unless that ' +
    "leader's job has ended.",
  'safety.S14': 'A value is lost only for a reason that the guarantees name.',
  'safety.S15':
    'No voter warns of an emptied, restored or outdated state directory unless its own was.',
  'safety.S16':
    'A watcher yields only a whole value that was saved, and not refused. Neither that watcher ' +
    'nor a leader finds an earlier one afterwards. The check is excused after a loss of state.',
  'election.I13':
    'A process that is not stopped is told that it has lost the lead before its lease ends.',
  'election.I16':
    'A configuration number always stands for the same voters, and the quorums of any two lists ' +
    'that could both elect a leader intersect.',
  'part.P1': 'Each token of `perPartition` belongs to one leader, and names its process.',
  'part.P2':
    'When a partition heals, the leader with the higher term stays; if the terms are equal, the ' +
    'better candidate stays. It goes on with a token above both. No node begins to lead with a ' +
    'token below one that it knew of.',
  'part.P3': 'The leader of a partition gets `elected` and `lost` alternately.',
  'part.P4':
    'A fully connected partition that has been stable for long enough has exactly one leader. ' +
    'This is not checked while faults mislead the nodes about each other.',
  'member.M1': 'A node never goes back to an older update about a member.',
  'member.M2':
    'A member that has failed or left comes back only with a newer update, unless a node ' +
    'retracts its own verdict with `mayBeCutOff` (`merge.M8`).',
  'member.M3': 'Only a member itself raises its incarnation.',
  'member.M4': 'A running node never regards itself as suspect or failed.',
  'member.M5':
    'Without a retraction (`member.M2`) or a newer update from the member itself, its state ' +
    'changes in one direction only: alive, suspect, failed, left.',
  'member.M6': 'Nodes know an instance only at addresses that it really had.',
  'member.M7': 'No datagram is larger than the packet budget.',
  'member.M8':
    'A node declares a member failed only after it has suspected it for at least ' +
    '`pauseToleranceMs`, by its own clock. There are three exceptions: it heard of the failure ' +
    'from others, hosts said that nothing listens there (`member.D5`), or the member stayed ' +
    'silent in a mass-failure probe (`member.M13`).',
  'member.M9': 'An instance has only one set of tags in each incarnation.',
  'member.M10': 'Nodes know only instances that were really started.',
  'member.M11': 'All changes that a node has reported add up to the members that it knows.',
  'member.M12':
    'If a member is declared failed because its host refuses datagrams, this instance has ' +
    'really ended.',
  'member.M13':
    'A mass-failure probe fails a member (`isAbsent`) only after six or more pings in a row ' +
    "without an ack, the first at least 1.5 pause tolerances ago by the node's clock. They are " +
    'counted at its socket.',
  'notice.N1':
    "A member gets a notice at most once, never after a restart, and in its sender's order.",
  'notice.N2': 'A member in `reached` has called its listeners, if it had any.',
  'notice.N3': 'Each addressed member is in exactly one of `reached` and `missed`.',
  'notice.N4':
    'Without faults, a notice reaches all members. It may miss one with a wrong address that ' +
    'its sender has yet to find (`member.R1`), but the next notice after that may not.',
  'notice.N5': '`heard` has exactly those of `reached` that called a listener.',
  'thread.T1':
    'With a thread, an application never reads more of its lease from shared memory than its ' +
    'node has. This also holds at each datagram, in the middle of a transition.',
  'thread.T2': 'An application reads a lease as held while its node renews it.',
  'thread.T3':
    'With an explicit `maxBlockMs`, a node gives up a lease with the reason `blocked` only ' +
    'after a block of `maxBlockMs`.',
  'thread.T4':
    'One heartbeat of the application after a block of `maxBlockMs`, a node neither leads nor ' +
    'bids, unless its own process was stopped, slow or late.',
  'thread.T5':
    'With the default rules, no block ends the lease of a lock or a run in progress. That of an ' +
    'item ends only after the limit, and is not released. A quarter of the plans run the jobs ' +
    "behind the thread's boundary.",
  'jobs.J1':
    'No job begins on an item, under a lock or for a schedule while another one is at work on ' +
    'it and its lease has not run out. The check goes by what the jobs are given, not by the ' +
    'names of elections.',
  'jobs.J2':
    'Under `at-most-once`, no due time begins twice. Under `at-least-once`, one begins again ' +
    'only with a higher attempt, in another tenure or as one of its `retries`. A time that was ' +
    'asked for while it was owed gets no regular run too. Exceptions: a leader was told that ' +
    'the record may be lost (under `at-most-once` only if most clocks were wrong too), or the ' +
    'first run was early under wrong clocks.',
  'jobs.J3': 'While most clocks are right, no run begins before its due time.',
  'jobs.J4':
    'Under `at-least-once`, an unfinished run is repeated before a later one begins. A time ' +
    'that does not run is reported, and then a later one has come, six attempts were made, it ' +
    'was cancelled, or a pause has found it waiting. Exceptions: the expression has changed, a ' +
    'leader was told that the record may be lost, most clocks were wrong, or no leader has ' +
    'stored a record yet and a node that was cut off takes that for a removal.',
  'jobs.J5': '`withLock` does not resolve if another node had the lock while its function ran.',
  'jobs.J7':
    'From when `pauseSchedule` has resolved until `resumeSchedule` is called, no regular run ' +
    'begins, though an interrupted one goes on. Exception: a node was told that the controls ' +
    'may be lost.',
  'jobs.J8': "Every call of a schedule's controls resolves or rejects within twice its limit.",
  'jobs.J9': '`item-crashes` names no item but one whose job kills its process.',
  'jobs.J10':
    'Neither a run nor `node.saved` finds a saved value that was replaced before the read ' +
    'began, unless it is told of a loss. A save, a deletion or a removal replaces all that had ' +
    'ended before it, and all saves of earlier runs. A third of the seeds have such a schedule.',
  'jobs.J11':
    'With the defaults, no two copies of a job overlap unless a node has lost its quorum or a ' +
    'limit applies that the guarantees state for a job that is told to stop. Some jobs take ' +
    'three times the drain to stop.',
  'jobs.C1':
    'Once `cordon` has resolved, the node neither runs nor begins a job that a node without a ' +
    'cordon could run.',
  'jobs.C2': 'Work that has nowhere to go keeps one leader, also if all nodes are cordoned.',
  'jobs.C3': 'A cordon does not tell a scheduled run to stop.',
  'jobs.C4': 'A job goes on when every machine that `cordon --strict` has let go loses its power.',
  'jobs.G1': 'A job keeps its lease while it drains, whichever voters are stopped with its node.',
  'jobs.G2': 'A closing voter that the quorum does not need waits for no drain.',
  'jobs.G3': 'A closing node stays a member, and keeps the lease of a job until that has ended.',
  'jobs.G4':
    'A graceful stop alone never loses a run, and repeats one only if its job could have noticed ' +
    'the stop. `close` resolves only after the run. The runs take no signal, pass it on, poll it ' +
    'or take locks, and many outlast the grace and the drain. A run that has moved may be repeated ' +
    'if a voter restarts without which there is no quorum.',
  'resource.R1': 'A process that has ended sends nothing.',
  'resource.R3': 'No message makes the node that receives it throw an error.',
  'resource.R4':
    'When the cluster has recovered and nothing goes wrong, nodes send no more than their ' +
    'timers explain.',
  'resource.R5': 'No other step of a node throws an error either.',
  'resource.R6': 'A node never remembers more members than the run has node names.',
  'resource.R2':
    'A plan always gives the same run, on any machine, with or without encoding (`sim ' +
    'check-determinism`).',
  'live.L1': 'A majority that goes on alone notices that all other nodes have failed.',
  'live.L2': 'Every node knows every running process as alive, in its present instance.',
  'live.L3':
    'Every election has one leader, and all nodes know which one. This also holds within a ' +
    'majority that goes on alone. A voter with a wrong address extends the deadline to two ' +
    'leases after the last node has found it.',
  'live.L4': 'While a majority goes on alone, no node outside it leads.',
  'jobs.J6':
    'Work that a healthy node could do gets done or is reported: each schedule has regular runs ' +
    "again, also if one node's jobs always fail, and during a storm of requests it has both " +
    'kinds. Each stored request gets its run, and a run that hangs or an item that crashes ' +
    'raises a warning. Each node gets the lock. Each listed item that works has one owner, no ' +
    "unlisted one has any, and the healthy nodes' shares of working items differ by one at " +
    'most.',
  'live.L5':
    'When the cluster has recovered and nothing goes wrong, no member is suspected and no ' +
    'leader changes. A member with a wrong address may be suspected until each node has found ' +
    'it (`member.R1`).',
  'live.L6': 'A process that pauses for less than the pause tolerance is not declared failed.',
  'live.L7':
    'A majority that has a leader does not elect another one, whatever the nodes outside it do.',
  'live.L9':
    "Nodes that are deaf, mute or cut off do not disturb the others' membership or leaders.",
  'live.L10':
    'A node that is started with other voters than its cluster is refused, and no other node is ' +
    'disturbed. Started with the right list, it becomes a member again.',
  'live.L11':
    'While the disks of all machines are slow, stalled or full, every leader keeps its lease, ' +
    'also one that waits for a save.',
  'live.L12':
    'When the faults are over, every node gets the locks that it waits for, and every save and ' +
    'read ends. A read of a name without a value is excused if a voter is away for good and ' +
    'another has no room for further names (`record.D8`).',
  'live.L13':
    'After state directories were emptied, restored or left out, or the lease or the given ' +
    'voters were changed, all voters serve again once they all run, and every election has a ' +
    'leader.',
  'live.L14':
    'Without faults, a rolling deploy of replicas ends, each replica stops within five leases, ' +
    'and no new cluster begins.',
  'live.L15':
    'After the faults, replicas with `seedsListAll` are never without a leader for 90 s in ' +
    'which no process starts or ends. That is for `lan` and a cache of 35 s, and scales with ' +
    "the plan's times: 36 s with `loopback`.",
  'live.L16':
    'After a stall of voters that stay slow, with 2.5 to 4 times the capacity for all renewals ' +
    'and probes, every election gets a leader and every view is complete. The traffic falls to ' +
    'at most 1.5 times those renewals and probes, unless no leader changes and no queue exceeds ' +
    '1.25 renewal times.',
  'live.L17':
    'After a clean partition or a mass crash, every member list is right within 4.75 pause ' +
    'tolerances: 9.5 s with `lan`. If several nodes are in bad local health, the second worst ' +
    'score adds that many probe periods. So does the score of a node that is left alone, and ' +
    'the worst score among three nodes, where only one can confirm a suspicion.',
  'live.L18':
    'When all links heal at once after an outage, the highest priority leads, and among equals ' +
    'the last leader. Exceptions: an only voter, a crash loop, and a former leader whose ' +
    "renewal time is at least twice the winner's. The outage lasts until an idle standby whose " +
    'probes are slowed has noticed it (`candidate.C6`).',
  'live.L19':
    'Above 16 members, while the links of one voter are slow, all other nodes know of a power ' +
    'cut within the time of `live.L17`. The check is excused if several nodes are in bad local ' +
    'health.',
  'live.L20':
    'A node that changes its tags during a dropout of 0.9 pause tolerances is not declared ' +
    'failed, if a member that suspects it hears it in time: two round trips and a gossip tick ' +
    'before the verdict, or two ticks above 16 members.',
};

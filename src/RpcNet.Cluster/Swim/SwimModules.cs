namespace RpcNet.Cluster.Swim;

/// <summary>
/// Creates the modules of a <see cref="SwimMachine"/>, each with what it uses. A module uses only those created before it.
/// </summary>
internal sealed class SwimModules
{
    public SwimModules(LocalNode node)
    {
        Node = node;
        Interruptions = new Interruptions(node);
        Suspicions = new Suspicions(node, Interruptions);
        Reachability = new ReachabilityCheck(node, Suspicions);
        Dissemination = new Dissemination(node, Suspicions, Reachability);
        Inquiries = new Inquiries(node, Suspicions, Dissemination);
        Requests = new RecordRequests(node);
        Claims = new IdClaims(node);
        Heartbeats = new Heartbeats(node);
        Partitions = new PartitionDetector(node, Suspicions, Interruptions);
        Probations = new Probations(node, Heartbeats, Partitions);
        var acceptance = new Acceptance(node);
        var watched = new WatchedNewcomers(node, acceptance);
        Votes = new Votes(node);
        ShortLives = new ShortLives(node, Heartbeats);
        States = new MemberStates(
            node, Suspicions, Dissemination, Heartbeats, acceptance, watched, Probations, Reachability, Partitions, Interruptions,
            ShortLives);
        Quarantine = new Quarantine(node, Heartbeats, States, Partitions, Interruptions);
        var rows = new TableRows(node, Suspicions, acceptance, Votes);
        Majority = new Majority(node, acceptance, Votes, Suspicions, Reachability, Interruptions);
        Quorum = new Quorum(node, Majority, Reachability, acceptance, watched, Heartbeats, rows, States, Dissemination);
        Retirement = new Retirement(node, Votes, acceptance, watched, Majority, Quorum, Interruptions);
        VoteExchange = new VoteExchange(node, Votes, rows, Reachability);
        var standing = new Standing(node);
        Conflict = new IdConflict(node, Dissemination, standing, Requests, Quorum);
        Probing = new Probing(node, Dissemination, Heartbeats, Suspicions, States, Reachability, standing);
        SilentMembers = new SilentMembers(node, Reachability, Probing, Suspicions);
        var refutation = new Refutation(node, Dissemination, Heartbeats, Partitions, Interruptions, Conflict, Quorum, standing);
        var verdicts = new Verdicts(node, Heartbeats, Quarantine);
        Updates = new ReceivedUpdates(
            node, States, Suspicions, Dissemination, acceptance, watched, Probations, refutation, Inquiries, verdicts, Requests, Claims,
            ShortLives);
        var received = new ReceivedRows(node, Updates, States, acceptance, watched, Votes, refutation, Probing, verdicts, ShortLives);
        PushPull = new PushPull(node, Dissemination, Probing, rows, received, Quorum, VoteExchange);
        Reconnection = new Reconnection(node, PushPull, Votes, Quorum, Partitions);
        Joining = new Joining(node, rows, Updates, received, Quorum, ShortLives);
        Leaving = new Leaving(node, Dissemination, Probing, Suspicions, ShortLives);
        DeadMembers = new DeadMembers(node, Dissemination, States, acceptance, Votes, Probations, Quarantine, Quorum);
    }

    public LocalNode Node { get; }

    public Interruptions Interruptions { get; }

    public Suspicions Suspicions { get; }

    public Dissemination Dissemination { get; }

    public Inquiries Inquiries { get; }

    public RecordRequests Requests { get; }

    public IdClaims Claims { get; }

    public Heartbeats Heartbeats { get; }

    public ReachabilityCheck Reachability { get; }

    public PartitionDetector Partitions { get; }

    public Probations Probations { get; }

    public ShortLives ShortLives { get; }

    public MemberStates States { get; }

    public Quarantine Quarantine { get; }

    public Majority Majority { get; }

    public Quorum Quorum { get; }

    public Votes Votes { get; }

    public Retirement Retirement { get; }

    public VoteExchange VoteExchange { get; }

    public Reconnection Reconnection { get; }

    public IdConflict Conflict { get; }

    public Probing Probing { get; }

    public SilentMembers SilentMembers { get; }

    public ReceivedUpdates Updates { get; }

    public PushPull PushPull { get; }

    public Joining Joining { get; }

    public Leaving Leaving { get; }

    public DeadMembers DeadMembers { get; }
}

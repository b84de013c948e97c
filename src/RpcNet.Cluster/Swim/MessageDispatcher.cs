namespace RpcNet.Cluster.Swim;

/// <summary>Hands each message to the modules that it concerns.</summary>
/// <remarks>Called by the <see cref="SwimMachine"/>. Has no state of its own.</remarks>
internal sealed class MessageDispatcher(SwimModules modules)
{
    private readonly LocalNode _node = modules.Node;

    public void Receive(TimeSpan now, SwimMessage message)
    {
        if (message.Cluster != _node.ClusterHash)
        {
            if (message is { Kind: MessageKind.Join, ReplyTo: { } joiner })
            {
                modules.Joining.RejectForeign(joiner, message);
            }

            _node.Effects.Refused(message.ReplyTo, message.Kind switch
            {
                MessageKind.Join => $"it belongs to another cluster, '{message.Text}', and this node to '{_node.Settings.ClusterName}'",
                MessageKind.Reject => $"it belongs to another cluster, and answers \"{message.Text}\"",
                _ => $"it belongs to another cluster than '{_node.Settings.ClusterName}'",
            });
            return;
        }

        if (message.From == _node.Record.Identity && (message.ReplyTo is null || message.ReplyTo.Equals(_node.Record.Address)))
        {
            return;
        }

        if (FindRefusal(message) is { } refusal)
        {
            if (message is { Kind: MessageKind.Join, ReplyTo: { } joiner })
            {
                _node.Send(joiner, MessageKind.Reject, replyTo: true, text: refusal);
            }

            _node.Effects.Refused(message.ReplyTo, refusal);
            return;
        }

        NoteSender(now, message);

        // A stranger's updates count only when they're meant for this node: a member of another cluster may have used this
        // address before.
        var isMeant = message.Target.Id == _node.Id || _node.Members.TryGet(message.From.Id, out _) || modules.Requests.IsAsked(message.From.Id);
        if (isMeant && message.Kind is not (MessageKind.Join or MessageKind.JoinReply or MessageKind.SyncRows))
        {
            modules.Updates.Apply(now, message);
        }

        Dispatch(now, message, isMeant);
    }

    /// <summary>Looks at the sender's own record, which a join and its answer contain.</summary>
    private static string? FindRefusal(SwimMessage message)
    {
        foreach (var update in message.Updates)
        {
            if (update.Subject == message.From && update.Record is { } record)
            {
                return record.FindRefusal();
            }
        }

        return null;
    }

    private void Dispatch(TimeSpan now, SwimMessage message, bool isMeant)
    {
        switch (message.Kind)
        {
            case MessageKind.Ping:
                Answer(now, message);
                break;
            case MessageKind.Ack:
                if (!modules.Inquiries.OnAck(now, message)
                    && !modules.Leaving.OnAck(message)
                    && !modules.Reachability.OnAck(message)
                    && !modules.Probing.OnAck(now, message))
                {
                    modules.Conflict.OnAnswer(now, message);
                }

                break;
            case MessageKind.PingRequest:
                modules.Probing.OnPingRequest(now, message);
                break;
            case MessageKind.Nack:
                modules.Probing.OnNack(message);
                break;
            case MessageKind.Mismatch:
                modules.Claims.OnAnswer(message);
                modules.Conflict.OnAnswer(now, message);
                modules.Probing.OnMismatch(now, message);
                break;
            case MessageKind.Gossip when isMeant && message is { Updates: [], Target.Id.IsEmpty: false }:
                modules.ShortLives.Announce(now, message.Target);
                break;
            case MessageKind.Heartbeat:
                OnHeartbeat(now, message);
                Answer(now, message);
                break;
            case MessageKind.Join:
                modules.Joining.OnJoin(now, message);
                break;
            case MessageKind.JoinReply:
                modules.Joining.OnJoinReply(now, message);
                break;
            case MessageKind.Reject:
                _node.Effects.Refused(message.ReplyTo, message.Text);
                break;
            case MessageKind.SyncDigest:
                modules.PushPull.OnDigest(message, isMeant);
                break;
            case MessageKind.SyncBuckets when isMeant:
                modules.PushPull.OnBuckets(message);
                break;
            case MessageKind.SyncRows when isMeant:
                modules.PushPull.OnRows(now, message);
                break;
            case MessageKind.Conflict:
                modules.Conflict.OnConflict(now, message);
                break;
            case MessageKind.Complaint:
                modules.Quarantine.OnComplaint(now, message);
                break;
        }
    }

    /// <summary>A message is a sign of life, and a sender that's considered dead must hear of it.</summary>
    private void NoteSender(TimeSpan now, SwimMessage message)
    {
        modules.Interruptions.NoteReceived(now);
        if (!_node.Members.TryGet(message.From.Id, out var sender) || sender.Generation != message.From.Generation)
        {
            return;
        }

        if (sender.IsLive)
        {
            modules.Heartbeats.Monitor.Hear(sender.Id, now);
            modules.Reachability.Hear(sender.Id);
        }
        else
        {
            modules.DeadMembers.OnMessage(now, sender, message);
        }
    }

    private void Answer(TimeSpan now, SwimMessage message)
    {
        if (modules.Conflict.MayAnswer(now, message) && modules.Probing.OnPing(now, message))
        {
            modules.PushPull.SyncWithStranger(now, message);
        }
    }

    private void OnHeartbeat(TimeSpan now, SwimMessage message)
    {
        if (!_node.Settings.Phi.Enabled || !_node.Members.TryGet(message.From.Id, out var sender) || sender.Generation != message.From.Generation)
        {
            return;
        }

        if (sender.State == MemberState.Failed)
        {
            modules.Probations.NoteHeartbeat(now, sender);
        }
        else
        {
            modules.Heartbeats.Receive(now, sender, isAnswer: false);
        }
    }
}

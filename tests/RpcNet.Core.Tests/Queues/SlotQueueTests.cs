using RpcNet.Queues;
using RpcNet.Server.Internal;

namespace RpcNet.Core.Tests.Queues;

public sealed class SlotQueueTests
{
    private readonly MethodLoad _load = new();
    private readonly List<SlotGrant> _grants = [];
    private TimeSpan _now;

    [Fact]
    public void Queue_WhateverCallersDo_NeitherExceedsNorIdlesItsSlots()
    {
        for (var seed = 0; seed < 100; seed++)
        {
            var random = new Random(seed);
            var queue = new SlotQueue("Jobs", random.Next(1, 5), maxWaiting: random.Next(12));
            List<SlotClaim> claims = [];
            for (var step = 0; step < 400; step++)
            {
                _now += TimeSpan.FromMilliseconds(random.Next(1 + seed));
                TakeStep(queue, claims, random);
                claims.RemoveAll(static c => c.Caller is null);

                Assert.True(_grants.Count(static g => g.StartedAt is not null) <= queue.Slots, $"Seed {seed} runs too many calls.");
                Assert.True(_grants.Count >= queue.Slots || claims.TrueForAll(static c => c.Wanted == 0), $"Seed {seed} idles.");
                Assert.InRange(_load.Waiting, 0, queue.MaxWaiting);
            }

            claims.ForEach(queue.Leave);
            _grants.ForEach(grant => queue.Release(grant, _now));
            _grants.Clear();
            Assert.Equal(0, _load.Waiting);
        }
    }

    [Fact]
    public void Caller_ThatUsesNoOffer_DoesNotKeepItsTurn()
    {
        var queue = new SlotQueue("Jobs", slots: 1, maxWaiting: 10);
        var idler = Enter(queue, "idler", wanted: int.MaxValue);
        _now = TimeSpan.FromSeconds(1);
        Enter(queue, "other", wanted: 1);

        for (var offers = 0; offers < 2 && _grants[^1].Caller == idler.Caller; offers++)
        {
            _now += TimeSpan.FromSeconds(1);
            queue.Release(_grants[^1], _now);
        }

        Assert.Equal("other", _grants[^1].Caller.Key);
    }

    [Theory]
    [InlineData(1000)]
    [InlineData(10_000)]
    public void Order_WithManyLateCalls_LooksAtFewCallsForEachSlot(int count)
    {
        var order = new WaitOrder<SlotClaim>();
        var claims = Enumerable.Range(0, count).Select(i => new SlotClaim("a", _load) { Since = TimeSpan.FromSeconds(i) }).ToList();
        claims.ForEach(order.Add);
        List<SlotClaim> served = [];
        var looks = 0;

        while (order.FindNext(IsLate) is { } next)
        {
            served.Add(next);
            order.Remove(next);
        }

        Assert.Equal([.. claims.Skip(count / 2), .. claims.Take(count / 2).Reverse()], served);
        Assert.InRange(looks, count, 3 * count);

        bool IsLate(SlotClaim claim)
        {
            looks++;
            return claim.Since.TotalSeconds < count / 2;
        }
    }

    private void TakeStep(SlotQueue queue, List<SlotClaim> claims, Random random)
    {
        var caller = $"caller {random.Next(4)}";
        var grant = _grants.ElementAtOrDefault(random.Next(_grants.Count));
        switch (random.Next(6))
        {
            case 0 or 1:
                claims.Add(Enter(queue, caller, random.Next(3)));
                break;
            case 2 when claims.Count > 0:
                queue.Leave(claims[random.Next(claims.Count)]);
                break;
            case 3 or 4 when grant is { StartedAt: null, Ready: null }:
                if (!queue.TryStart(grant, caller, _now))
                {
                    queue.StartLater(grant, static () => { });
                }

                break;
            case 5 when grant is not null:
                _grants.Remove(grant);
                queue.Release(grant, _now, new RunEnd(_load, new(default, TimeSpan.FromSeconds(1)), (RunResult)random.Next(3)));
                break;
        }
    }

    private SlotClaim Enter(SlotQueue queue, string caller, int wanted)
    {
        var span = new CallSpan(_now, TimeSpan.FromSeconds(1));
        var claim = new SlotClaim(caller, _load) { Since = _now, Freshest = span, Owner = new Owner(_grants) };
        if (queue.TryEnter(claim, isCounted: true))
        {
            queue.Want(claim, wanted, _now);
        }

        return claim;
    }

    private sealed class Owner(List<SlotGrant> grants) : IClaimOwner
    {
        public void OnGranted(SlotGrant grant, Outlook? outlook) => grants.Add(grant);

        public void OnDisplaced()
        {
        }

        public void OnRemoved()
        {
        }
    }
}

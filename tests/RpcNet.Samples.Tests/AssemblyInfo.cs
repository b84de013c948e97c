[assembly: Tier(Tier.System)]

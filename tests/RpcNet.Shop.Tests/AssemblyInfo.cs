[assembly: Tier(Tier.CI)]

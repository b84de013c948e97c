namespace RpcNet.Hosting.Configuration;

/// <summary>One AddRpcClient.</summary>
/// <param name="Name">The client's name: the options' name and the key below RpcNet:Clients.</param>
/// <param name="ServiceType">The contract.</param>
internal sealed record ClientRegistration(string Name, Type ServiceType)
{
    /// <summary>Whether the application has chosen the name.</summary>
    public bool IsNamed { get; init; }

    /// <summary>The target among the arguments, if any.</summary>
    public string? Target { get; init; }

    /// <summary>Clients of one name share all options, including tokens. Two types may do that only if it's plainly meant.</summary>
    /// <exception cref="InvalidOperationException">One client would get the options of the other.</exception>
    public void ThrowIfClashes(ClientRegistration other)
    {
        var hasOtherTarget = Target is not null && other.Target is not null && Target != other.Target;
        var isMeant = IsNamed && other.IsNamed && !hasOtherTarget;
        if (ServiceType != other.ServiceType && Name.Equals(other.Name, StringComparison.OrdinalIgnoreCase) && !isMeant)
        {
            throw new InvalidOperationException(
                $"The clients of {other.ServiceType} and {ServiceType} both have the name '{Name}', so they would share one target, "
                + "and each other's tokens. Give one of them a name of its own, as in name: \"second\", "
                + "and inject it with [FromKeyedServices(\"second\")].");
        }
    }
}

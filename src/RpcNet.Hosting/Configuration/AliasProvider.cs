using Microsoft.Extensions.Configuration;

namespace RpcNet.Hosting.Configuration;

/// <summary>The keys that short environment variables set. It remembers the variables, so that errors can name them.</summary>
internal sealed class AliasProvider : ConfigurationProvider, IConfigurationSource
{
    private readonly Dictionary<string, string> _variables = new(StringComparer.OrdinalIgnoreCase);

    public void Add(string variable, string key, string value) => (Data[key], _variables[key]) = (value, variable);

    public string? FindVariable(string key) => _variables.GetValueOrDefault(key);

    public IConfigurationProvider Build(IConfigurationBuilder builder) => this;
}

namespace RpcNet.Generators.Baseline;

/// <summary>A JSON object. Its methods throw a <see cref="FormatException"/> that names the line where it begins.</summary>
internal sealed class JsonFields(int line)
{
    public Dictionary<string, object?> Values { get; } = new(StringComparer.Ordinal);

    /// <summary>Returns the default value if the field is missing or null.</summary>
    public T? Find<T>(string name) => !Values.TryGetValue(name, out var value) || value is null ? default : Cast<T>(name, value);

    public T Get<T>(string name)
        where T : class => Find<T>(name) ?? throw Error($"\"{name}\" is missing");

    public IEnumerable<T> Items<T>(string name) => (Find<List<object?>>(name) ?? []).Select(item => Cast<T>(name, item));

    /// <summary>Refuses other fields, because a misspelled one would turn a check off.</summary>
    public void AllowOnly(params string[] names)
    {
        if (Values.Keys.Except(names).FirstOrDefault() is { } unknown)
        {
            throw Error($"\"{unknown}\" isn't known here");
        }
    }

    public FormatException Error(string problem) => new($"line {line}: {problem}");

    private T Cast<T>(string name, object? value) => value is T typed ? typed : throw Error($"\"{name}\" has a value of the wrong type");
}

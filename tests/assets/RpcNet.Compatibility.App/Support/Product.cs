using System.Reflection;

namespace RpcNet.Compatibility.App.Support;

/// <summary>The libraries of RpcNet that this program runs on.</summary>
internal static class Product
{
    public const BindingFlags AllMembers = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Static | BindingFlags.Instance;

    public static IReadOnlyList<Assembly> Assemblies { get; } =
    [
        .. Directory.GetFiles(AppContext.BaseDirectory, "RpcNet.*.dll")
            .Select(static file => Assembly.Load(Path.GetFileNameWithoutExtension(file)))
            .Where(static assembly => assembly != typeof(Product).Assembly),
    ];

    public static IEnumerable<Type> Types => Assemblies.SelectMany(static assembly => assembly.GetTypes());
}

using System.ComponentModel;
using System.Reflection;

namespace RpcNet.Architecture.Tests;

/// <summary>What is kept for older programs stays out of the way of new ones.</summary>
public sealed class ObsoleteMembersTests
{
    [Fact]
    public void ObsoleteMembers_AreInTheCompatibilityFolders() => Assert.DoesNotContain(
        Directory.EnumerateFiles(Path.Combine(Repository.Root, "src"), "*.cs", SearchOption.AllDirectories)
            .Where(static file => !file.Split(Path.DirectorySeparatorChar).Intersect(["obj", "Compatibility"]).Any()),
        static file => File.ReadAllText(file).Contains("[Obsolete(", StringComparison.Ordinal));

    [Fact]
    public void ObsoleteMembers_AreHiddenFromEditors()
    {
        // The compiler marks ref structs and the constructors of types with required members as obsolete errors.
        var obsolete = Rules.Arrows.Keys.SelectMany(static name => Assembly.Load(name).GetExportedTypes())
            .SelectMany(static type => type.GetMembers(BindingFlags.Public | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly).Append(type))
            .Where(static member => member.GetCustomAttribute<ObsoleteAttribute>() is { IsError: false })
            .ToList();
        Assert.NotEmpty(obsolete);
        Assert.DoesNotContain(obsolete, static member => !IsHidden(member) && !IsHidden(member.DeclaringType));
    }

    private static bool IsHidden(MemberInfo? member) => member?.GetCustomAttribute<EditorBrowsableAttribute>()?.State == EditorBrowsableState.Never;
}

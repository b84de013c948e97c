using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.Serialization;
using System.Text;
using MessagePack;

namespace RpcNet.Serialization;

/// <summary>The members and the constructor of a type with [MessagePackObject], by the rules of MessagePack-CSharp.</summary>
/// <param name="Members">In the order of their keys, if those are numbers.</param>
/// <param name="Arguments">The index of the member that each parameter takes.</param>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "Generated code keeps the members of these types.")]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "Generated code keeps the members of these types.")]
internal sealed record AttributedLayout(AttributedLayout.Member[] Members, ConstructorInfo? Constructor, int[] Arguments)
{
    private const BindingFlags Declared =
        BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    /// <summary>Returns null unless the library can create the type from its members.</summary>
    public static AttributedLayout? Of(Type type)
    {
        if (type.GetCustomAttribute<MessagePackObjectAttribute>() is not { } contract || type.IsAbstract
            || type.IsDefined(typeof(MessagePack.UnionAttribute), inherit: false))
        {
            return null;
        }

        Member[] members = [.. FindMembers(type, contract).DistinctBy(static m => (m.Key, m.Name)).OrderBy(static m => m.Key)];
        var constructors = type.GetConstructors(Declared)
            .Where(c => c.IsPublic || contract.AllowPrivate || IsMarked(c))
            .OrderByDescending(static c => (IsMarked(c), c.GetParameters().Length));
        foreach (var constructor in constructors)
        {
            var arguments = Array.ConvertAll(constructor.GetParameters(), p => FindArgument(members, p));
            if (!arguments.Contains(-1))
            {
                return new(members, constructor, arguments);
            }
        }

        return type.IsValueType ? new(members, Constructor: null, []) : null;

        static bool IsMarked(ConstructorInfo c) => c.IsDefined(typeof(SerializationConstructorAttribute));
    }

    /// <summary>Whether the library would put zero or null in place of what the type declares for a missing member.</summary>
    public bool LosesDefault(int member)
    {
        if (Array.IndexOf(Arguments, member) is not (>= 0 and var position))
        {
            return Members[member].IsAlwaysSet;
        }

        return Constructor!.GetParameters()[position] is { HasDefaultValue: true, DefaultValue: not null };
    }

    /// <summary>Creates an object from the members that a message has, by their indexes.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2067", Justification = "A struct needs no constructor.")]
    public object Create(Type type, Dictionary<int, object?> sent)
    {
        var arguments = Constructor?.GetParameters()
            .Select(p => sent.GetValueOrDefault(Arguments[p.Position], p.HasDefaultValue ? Type.Missing : null));
        var value = Constructor?.Invoke([.. arguments!]) ?? RuntimeHelpers.GetUninitializedObject(type);
        foreach (var (index, member) in sent.Where(m => !Arguments.Contains(m.Key)))
        {
            Members[index].Set?.Invoke(value, member);
        }

        (value as IMessagePackSerializationCallbackReceiver)?.OnAfterDeserialize();
        return value;
    }

    private static int FindArgument(Member[] members, ParameterInfo parameter)
    {
        var index = parameter.Position;
        if (members is not [{ Key: not null }, ..])
        {
            index = Array.FindIndex(members, m => IsNamed(m.Name));
            index = index >= 0 ? index : Array.FindIndex(members, m => IsNamed(m.Info.Name));
        }

        return parameter.ParameterType.IsAssignableFrom(members.ElementAtOrDefault(index)?.Type) ? index : -1;

        bool IsNamed(string name) => name.Equals(parameter.Name, StringComparison.OrdinalIgnoreCase);
    }

    private static IEnumerable<Member> FindMembers(Type type, MessagePackObjectAttribute contract)
    {
        for (var owner = type; owner is not null; owner = owner.BaseType)
        {
            var candidates = owner.GetProperties(Declared).Where(static p => p.GetIndexParameters().Length == 0)
                .Concat<MemberInfo>(owner.GetFields(Declared).Where(static f => !f.IsDefined(typeof(CompilerGeneratedAttribute))));
            foreach (var info in candidates.Where(static m => !IsIgnored(m)))
            {
                var member = new Member(info, contract);
                if (member.IsOpen && (contract.KeyAsPropertyName || Attribute.IsDefined(info, typeof(KeyAttribute))))
                {
                    yield return member;
                }
            }
        }

        static bool IsIgnored(MemberInfo m) => Attribute.IsDefined(m, typeof(IgnoreMemberAttribute))
            || Attribute.IsDefined(m, typeof(IgnoreDataMemberAttribute)) || Attribute.IsDefined(m, typeof(NonSerializedAttribute));
    }

    /// <summary>A property or field.</summary>
    public sealed class Member
    {
        private readonly byte[] _wireName;
        private readonly byte[] _ownName;

        public Member(MemberInfo info, MessagePackObjectAttribute contract)
        {
            var key = info.GetCustomAttribute<KeyAttribute>(inherit: true);
            Info = info;
            Key = contract.KeyAsPropertyName ? null : key?.IntKey;
            Name = key?.StringKey ?? info.Name;
            _wireName = Encoding.UTF8.GetBytes(Name);

            // With keyAsPropertyName, a formatter that's made at run time ignores [Key].
            _ownName = Encoding.UTF8.GetBytes(contract.KeyAsPropertyName ? info.Name : Name);
            IsAlwaysSet = info.IsDefined(typeof(RequiredMemberAttribute));
            if (info is PropertyInfo property)
            {
                var setter = property.GetSetMethod(contract.AllowPrivate);
                Type = property.PropertyType;
                IsOpen = (setter ?? property.GetGetMethod(contract.AllowPrivate)) is not null;
                Get = property.GetValue;
                Set = setter is null ? null : property.SetValue;
                IsAlwaysSet |= setter?.ReturnParameter.GetRequiredCustomModifiers()
                    .Any(static m => m.Name == nameof(IsExternalInit)) == true;
            }
            else
            {
                var field = (FieldInfo)info;
                Type = field.FieldType;
                IsOpen = field.IsPublic || contract.AllowPrivate;
                Get = field.GetValue;
                Set = field.IsInitOnly && !contract.AllowPrivate ? null : field.SetValue;
            }
        }

        public MemberInfo Info { get; }

        public Type Type { get; }

        public int? Key { get; }

        public string Name { get; }

        public bool IsOpen { get; }

        /// <summary>Whether it's init-only or required. A generated formatter sets such a member even if it's missing.</summary>
        public bool IsAlwaysSet { get; }

        public Func<object?, object?> Get { get; }

        public Action<object?, object?>? Set { get; }

        public bool HasName(ReadOnlySpan<byte> name) => name.SequenceEqual(_wireName) || name.SequenceEqual(_ownName);
    }
}

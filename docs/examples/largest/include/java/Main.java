import java.util.Scanner;

public class Main {
    public static void main(String[] arguments) {
        Scanner input = new Scanner(System.in);
        int[] numbers = new int[input.nextInt()];
        for (int i = 0; i < numbers.length; i++) numbers[i] = input.nextInt();
        System.out.println(Solution.largest(numbers));
    }
}
